using Waverless.Apps;

namespace Waverless.Repartitioning;

/// <summary>Refuses a version of an app that would not find some of the stored data.</summary>
internal interface IVersionCheck : IPlugin
{
    bool IsNeeded(AppManifest version, PartitionLayout? stored);

    /// <summary>Compares a version with the stored data.</summary>
    /// <param name="store">The app's data.</param>
    /// <param name="version">The version to check.</param>
    /// <param name="known">Layout of the data, for a store without a plan. Null if it is unknown.</param>
    /// <param name="isDeployed">Whether the version will write if it is accepted.</param>
    /// <param name="peers">Null if all partitions are local.</param>
    /// <exception cref="AppRejectedException">The version is refused.</exception>
    Task CheckAsync(
        LayoutStore store,
        AppManifest version,
        PartitionLayout? known,
        bool isDeployed,
        ILayoutPeers? peers = null
    );

    /// <summary>Describes a key in partition 0 that an earlier version wrote out of reach, or null.</summary>
    Task<string?> FindUnreachableAsync(LayoutStore store, DeployedApp app);
}
