using System.Collections.Immutable;
using Waverless.Events;

namespace Waverless.Apps;

/// <summary>Retry settings for events that a function failed to process. Immutable.</summary>
public sealed record FunctionRetry
{
    /// <summary>Settings that use the node's defaults.</summary>
    public static FunctionRetry Default { get; } = new();

    /// <summary>Rule for all error classes that have no rule in <see cref="On"/>.</summary>
    public RetryRule Always { get; init; } = RetryRule.Inherited;

    /// <summary>
    /// Rules for individual error classes. Each rule inherits its unset values from
    /// <see cref="Always"/>.
    /// </summary>
    public ImmutableSortedDictionary<ErrorClass, RetryRule> On { get; init; } =
        ImmutableSortedDictionary<ErrorClass, RetryRule>.Empty;

    /// <summary>
    /// Returns the rule for an error class. Permission errors, unreadable payloads and exceeded
    /// limits would fail again, so they are retried only if <see cref="On"/> contains a rule for them.
    /// </summary>
    internal RetryRule Of(ErrorClass error) =>
        On.TryGetValue(error, out var own) ? own.WithDefaults(Always)
        : error is ErrorClass.Permission or ErrorClass.BadPayload or ErrorClass.TooLarge
            ? RetryRule.Never
        : Always;

    /// <summary>Takes each value that these rules omit from wider rules.</summary>
    internal FunctionRetry WithDefaults(FunctionRetry wider) =>
        new()
        {
            Always = Always.WithDefaults(wider.Always),
            On = wider.On.SetItems(
                On.Select(own =>
                    KeyValuePair.Create(
                        own.Key,
                        own.Value.WithDefaults(
                            wider.On.GetValueOrDefault(own.Key, RetryRule.Inherited)
                        )
                    )
                )
            ),
        };
}
