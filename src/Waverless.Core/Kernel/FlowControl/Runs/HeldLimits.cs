using System.Collections.Immutable;

namespace Waverless.Flow;

/// <summary>The named limits under which the calling .NET function or workflow step runs.</summary>
/// <remarks>Calls through an injected invoker have no other link to the function that makes them.</remarks>
internal sealed class HeldLimits : IDisposable
{
    private static readonly AsyncLocal<HeldLimits?> Current = new();

    private readonly HeldLimits? _outer = Current.Value is { _uses.IsEmpty: false } outer
        ? outer
        : null;
    private ImmutableArray<LimitUse> _uses;

    /// <summary>Applies to the calling asynchronous method. Returns null if there are no limits.</summary>
    public static HeldLimits? Enter(ImmutableArray<LimitUse> uses) =>
        uses.IsEmpty ? null : Current.Value = new() { _uses = uses };

    public static bool Contains(string limit)
    {
        for (var held = Current.Value; held is not null; held = held._outer)
        {
            if (held._uses.Any(use => use.Name == limit))
            {
                return true;
            }
        }

        return false;
    }

    public void Dispose() => _uses = [];
}
