using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>
/// The named placeholders in the key patterns of a function's triggers. Immutable.
/// </summary>
/// <param name="triggers">Key triggers in the order of their declaration.</param>
internal sealed class KeyPlaceholders(
    ImmutableArray<(KeyTriggerKind Kind, KeyTemplate Template)> triggers
)
{
    public static KeyPlaceholders None { get; } = new([]);

    public IEnumerable<KeyTemplate> Templates => triggers.Select(trigger => trigger.Template);

    /// <summary>The strings that the invocation's key has truncated, by their encodings.</summary>
    public IReadOnlyDictionary<string, string>? LongParts { get; private init; }

    public KeyPlaceholders With(IReadOnlyDictionary<string, string> longParts) =>
        new(triggers) { LongParts = longParts };

    public KeyPlaceholders Add(KeyTriggerKind kind, KeyTemplate template) =>
        new(triggers.Add((kind, template)));

    /// <summary>Returns whether at least one trigger has a placeholder with this name.</summary>
    public bool Contains(string name) => triggers.Any(trigger => Has(trigger.Template, name));

    /// <summary>Returns whether all triggers have a placeholder with this name.</summary>
    public bool AllContain(string name) => triggers.All(trigger => Has(trigger.Template, name));

    /// <summary>
    /// Finds the value of a placeholder in the key that started the invocation.
    /// </summary>
    /// <returns>
    /// False if the invocation was not started by a key with this placeholder.
    /// </returns>
    public bool TryRead(FunctionContext context, string name, out ReadOnlySpan<byte> part)
    {
        part = default;
        if (context.Key is not { } key)
        {
            return false;
        }

        var isDelete = context.Trigger is TriggerKind.KeyDelete or TriggerKind.KeyExpired;
        foreach (var (kind, template) in triggers)
        {
            if (
                kind is KeyTriggerKind.Delete == isDelete
                && template.TryRead(key.Span, name, out part)
            )
            {
                return true;
            }
        }

        return false;
    }

    private static bool Has(KeyTemplate template, string name) => template.Names.Contains(name);
}
