namespace Waverless.Diagnostics.Runs;

/// <summary>Immutable statistics of the invocations that ended in a period.</summary>
/// <param name="Invocations">Number of ended invocations, regardless of their outcome.</param>
/// <param name="Failures">Number of failed invocations.</param>
/// <param name="ColdStarts">Number of invocations that found no warm instance.</param>
/// <param name="Times">Encoded histogram of the invocation durations (<see cref="RunSum"/>).</param>
internal readonly record struct RunCounts(
    long Invocations,
    long Failures,
    long ColdStarts,
    ReadOnlyMemory<byte> Times
);
