namespace Waverless.Apps;

/// <summary>The last removal of an app. The default value means that the app was never removed.</summary>
/// <param name="Phase">State of the app's data.</param>
/// <param name="DeletedMicros">Start of the last deletion in Unix microseconds. 0 if there was none.</param>
internal readonly record struct AppRemoval(RemovalPhase Phase, long DeletedMicros)
{
    /// <summary>Number of the removal among the app's deployments in a cluster. 0 on a single node.</summary>
    public ulong Number { get; init; }
}

/// <summary>State of the data of a removed app. The values are part of the disk format.</summary>
internal enum RemovalPhase
{
    /// <summary>The app is not removed.</summary>
    None = 0,
    Kept = 1,
    Deleting = 2,
    Deleted = 3,
}
