namespace Waverless.Messaging.Memory;

/// <summary>
/// Faults and delays of a simulated connection in one direction. The default has none.
/// </summary>
internal sealed record LinkFaults
{
    public static LinkFaults None { get; } = new();

    /// <summary>
    /// Probability that a message is lost, from 0 to 1. Streams lose no data, because lost bytes
    /// are sent again.
    /// </summary>
    public double Drop { get; init; }

    /// <summary>
    /// Probability that a one-way message arrives twice, from 0 to 1. Requests never arrive twice.
    /// </summary>
    public double Duplicate { get; init; }

    /// <summary>Minimum delay.</summary>
    public TimeSpan MinDelay { get; init; }

    /// <summary>
    /// Maximum delay. Each message has a random delay, so requests can overtake each other. One-way
    /// messages stay in order.
    /// </summary>
    public TimeSpan MaxDelay { get; init; }

    /// <summary>
    /// Probability that a message is additionally delayed by <see cref="Stall"/>, from 0 to 1.
    /// </summary>
    public double StallChance { get; init; }

    /// <summary>Additional delay of a stalled message.</summary>
    public TimeSpan Stall { get; init; }

    /// <summary>Throughput in bytes per second. 0 means unlimited.</summary>
    public double BytesPerSecond { get; init; }

    /// <summary>Whether all messages are lost.</summary>
    public bool IsCut { get; init; }
}
