using System.Collections.Immutable;
using Waverless.Binary;

namespace Waverless.Apps;

/// <summary>A function and the key trigger that starts it.</summary>
/// <param name="Function">Address of the function.</param>
/// <param name="Trigger">Trigger that starts the function.</param>
internal sealed record TriggerTarget(FunctionAddress Function, KeyTrigger Trigger)
{
    /// <summary>Hash of the function's address, used as the key of recorded statistics.</summary>
    public ulong Hash { get; } = FrozenHash.Of(Function.App, Function.Function);

    /// <summary>Hash of the app's name.</summary>
    public ulong AppHash { get; } = FrozenHash.Of(Function.App);

    /// <summary>
    /// Whether each event stores the key's value when the event is created (<c>value: at_event</c>).
    /// </summary>
    public bool ValueAtEvent { get; init; }

    /// <inheritdoc cref="FunctionManifest.CapturesWrites"/>
    public bool CapturesWrites { get; init; }

    /// <inheritdoc cref="FunctionManifest.Debounce"/>
    public FunctionDebounce? Debounce { get; init; }

    /// <summary>Whether the events wait outside of their lane.</summary>
    public bool IsHeld => Debounce is not null;

    /// <summary>
    /// Key patterns that the watched app has shared with the function's app. If the trigger watches
    /// the function's own app, the array is uninitialized (<c>IsDefault</c> is true).
    /// </summary>
    public ImmutableArray<AppShare> Shares { get; init; }

    /// <summary>
    /// Triggers of the same function that take precedence over this trigger. This trigger ignores the
    /// keys that they match, so a change starts the function only once.
    /// </summary>
    public ImmutableArray<TriggerTarget> PriorTriggers { get; init; } = [];

    /// <summary>
    /// Returns whether this trigger starts the function when the given key changes.
    /// </summary>
    public bool Matches(ReadOnlySpan<byte> key)
    {
        if (!WatchesKey(key))
        {
            return false;
        }

        foreach (var rival in PriorTriggers)
        {
            if (rival.WatchesKey(key))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Returns whether this trigger fires for every kind of change that the other trigger fires
    /// for.
    /// </summary>
    public bool Covers(TriggerTarget other) =>
        Trigger.Kind == other.Trigger.Kind
        || (Trigger.Kind, other.Trigger.Kind) == (KeyTriggerKind.Set, KeyTriggerKind.New);

    private bool WatchesKey(ReadOnlySpan<byte> key) =>
        Trigger.Pattern.Matches(key)
        && (Shares.IsDefault || IsShared(key))
        && !DerivedKeys.AreHiddenFrom(Trigger.Pattern, key);

    private bool IsShared(ReadOnlySpan<byte> key)
    {
        foreach (var share in Shares)
        {
            if ((share.Operations & KeyOperations.Get) != 0 && share.Pattern.Matches(key))
            {
                return true;
            }
        }

        return false;
    }
}
