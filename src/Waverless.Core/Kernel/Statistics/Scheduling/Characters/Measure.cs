namespace Waverless.Scheduling.Characters;

/// <summary>
/// Specifies a measured property of a function. The numbers are part of the protocol.
/// </summary>
internal enum Measure : byte
{
    /// <summary>Run time in microseconds.</summary>
    Run = 0,

    /// <summary>
    /// Additional time of a cold start in microseconds. Measured per app, not per function.
    /// </summary>
    ColdStart = 1,

    /// <summary>Size of the payload in bytes.</summary>
    Payload = 2,

    /// <summary>Number of bytes read from partitions.</summary>
    Read = 3,

    /// <summary>Number of bytes written to partitions.</summary>
    Written = 4,

    /// <summary>
    /// Number of reads and commits. Each one is a network round trip unless the function runs on the
    /// node that owns the partition.
    /// </summary>
    RoundTrips = 5,

    /// <summary>
    /// Time in microseconds from the start of an invocation until it triggers another function. The
    /// number of samples shows how often the other function is triggered.
    /// </summary>
    Edge = 6,
}
