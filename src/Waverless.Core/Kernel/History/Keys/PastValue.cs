namespace Waverless.History;

/// <summary>State of a key at a past time.</summary>
internal enum PastState
{
    /// <summary>The key had a value, and the value is known.</summary>
    Present,

    /// <summary>The key did not exist.</summary>
    Absent,

    /// <summary>
    /// The key had a value that is not available, because it was a blob or too long for the change
    /// log.
    /// </summary>
    ValueNotKept,

    /// <summary>
    /// The change log does not reach back to the requested time, and the key has changed since
    /// then.
    /// </summary>
    BeforeLog,
}

/// <summary>The state and value of a key at a past time.</summary>
/// <param name="State">State of the key.</param>
/// <param name="Number">Revision number of the change that led to this state. 0 if unknown.</param>
/// <param name="Value">The value. Null if there was none or if it is not available.</param>
internal readonly record struct PastValue(PastState State, ulong Number, byte[]? Value)
{
    /// <summary>
    /// Latest revision of the partition when the value was read. The same lookup can return a
    /// different value after later commits.
    /// </summary>
    public ulong Seen { get; init; }

    /// <summary>Expiry time of the value in Unix milliseconds. 0 if none is known.</summary>
    public long DeadlineMs { get; init; }
}
