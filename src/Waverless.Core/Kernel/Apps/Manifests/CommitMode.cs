namespace Waverless.Apps;

/// <summary>Determines when the writes of a function are committed.</summary>
public enum CommitMode
{
    /// <summary>
    /// All writes are committed together when the function returns. If an event started the
    /// function, the same commit completes the event.
    /// </summary>
    Atomic,

    /// <summary>
    /// Each batch of writes is committed immediately. The writes are kept if the function fails
    /// later.
    /// </summary>
    Immediate,
}
