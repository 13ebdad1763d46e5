namespace Waverless.Flow;

/// <summary>The values that were set for a target.</summary>
/// <param name="Target">The app, function, timer or key.</param>
/// <param name="IsPaused">Whether the target is paused.</param>
/// <param name="Weight">Weight of the key. Null if none is set.</param>
/// <param name="BacklogMax">Backlog quota of the key. Null if none is set.</param>
public sealed record FlowRule(FlowTarget Target, bool IsPaused, double? Weight, long? BacklogMax);
