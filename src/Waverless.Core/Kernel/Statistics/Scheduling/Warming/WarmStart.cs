namespace Waverless.Scheduling.Warming;

/// <summary>Specifies whether an invocation found a warm instance.</summary>
internal enum WarmStart
{
    /// <summary>An instance was warm because of earlier invocations.</summary>
    Warm,

    /// <summary>An instance was warm only because it was started in advance.</summary>
    Ahead,

    /// <summary>No warm instance was available.</summary>
    Cold,
}
