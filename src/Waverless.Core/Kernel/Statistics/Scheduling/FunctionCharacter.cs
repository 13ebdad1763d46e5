namespace Waverless.Scheduling;

/// <summary>
/// Measured properties of a function that schedulers use to place an invocation. The default value
/// means that nothing was measured yet.
/// </summary>
public readonly record struct FunctionCharacter
{
    /// <summary>Expected run time in milliseconds. 0 if it is unknown.</summary>
    public float RunMs { get; init; }

    /// <summary>Additional time of a cold start in milliseconds. 0 if it is unknown.</summary>
    public float ColdStartMs { get; init; }

    /// <summary>
    /// Number of reads and commits per invocation. Each one is a round trip if the function does
    /// not run on the owner of its partition.
    /// </summary>
    public float KvCalls { get; init; }

    /// <summary>Number of bytes that an invocation reads and writes in its partition.</summary>
    public float KvBytes { get; init; }

    /// <summary>
    /// Whether the function uses no keys, messages or timers. Such a function has no preferred
    /// node.
    /// </summary>
    public bool IsStateless { get; init; }
}
