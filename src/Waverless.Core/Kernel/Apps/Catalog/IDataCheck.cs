namespace Waverless.Apps;

/// <summary>Connects the versions of an app to the partitions in which its data is stored.</summary>
internal interface IDataCheck
{
    /// <summary>Checks a version before it replaces the current one.</summary>
    /// <exception cref="AppRejectedException">
    /// Existing keys would be in the wrong partition, and the engine cannot move them.
    /// </exception>
    ValueTask CheckAsync(AppManifest next);

    /// <summary>Sets <see cref="DeployedApp.Partitions"/> right before the version serves calls.</summary>
    ValueTask PrepareAsync(DeployedApp app);
}
