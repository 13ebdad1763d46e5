namespace Waverless.Apps;

/// <summary>A trigger that starts a function when a key changes.</summary>
/// <param name="Kind">Kind of change that starts the function.</param>
/// <param name="Pattern">Pattern of the keys.</param>
public sealed record KeyTrigger(KeyTriggerKind Kind, KeyPattern Pattern)
{
    /// <summary>
    /// Name of a function of the same app that is called first and can reject the event. Null if
    /// there is none.
    /// </summary>
    public string? Condition { get; init; }

    /// <summary>Manifest line of the declaration, starting at 1. 0 if declared in code.</summary>
    public int Line { get; init; }

    /// <summary>Whether the pattern belongs to a set of keys, which must be complete.</summary>
    internal bool IsOfSet { get; init; }
}
