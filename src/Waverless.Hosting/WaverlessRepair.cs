using Waverless.Kv;
using Waverless.Storage;
using Waverless.Storage.Recovery;

namespace Waverless.Hosting;

/// <summary>Repairs the store of a stopped node whose write-ahead log is damaged.</summary>
public static class WaverlessRepair
{
    /// <summary>Finds the data that a repair would delete. Changes nothing.</summary>
    /// <param name="dataFolder">
    /// The node's <see cref="WaverlessOptions.DataFolder"/>, or the folder <c>store</c> in it.
    /// </param>
    /// <param name="ct">Cancels the inspection.</param>
    /// <returns>The data that would be lost. Null if the write-ahead log is undamaged.</returns>
    /// <exception cref="StorageException">See <see cref="StoreRepair.InspectAsync"/>.</exception>
    public static Task<RepairReport?> InspectAsync(
        string dataFolder,
        CancellationToken ct = default
    ) => StoreRepair.InspectAsync(StoreOf(dataFolder), ct);

    /// <summary>
    /// Removes the damaged part of the write-ahead log and everything after it. The node then
    /// starts with its triggers paused. See <see cref="StoreRepair.RepairAsync"/>.
    /// </summary>
    /// <param name="dataFolder">
    /// The node's <see cref="WaverlessOptions.DataFolder"/>, or the folder <c>store</c> in it.
    /// </param>
    /// <param name="ct">Cancels the repair before it begins.</param>
    /// <returns>The data that was lost. Null if there was nothing to repair.</returns>
    /// <exception cref="StorageException">See <see cref="StoreRepair.InspectAsync"/>.</exception>
    public static Task<RepairReport?> RunAsync(string dataFolder, CancellationToken ct = default) =>
        StoreRepair.RepairAsync(StoreOf(dataFolder), TimeProvider.System, ct);

    /// <summary>
    /// Lets a node of a cluster use a data folder that was restored from an old copy. All data that
    /// was written after the copy was made is lost. See <see cref="StoreRepair.BeginAnewAsync"/>.
    /// </summary>
    /// <param name="dataFolder">
    /// The node's <see cref="WaverlessOptions.DataFolder"/>, or the folder <c>store</c> in it.
    /// </param>
    /// <param name="ct">Cancels the change before it begins.</param>
    /// <exception cref="StorageException">See <see cref="StoreRepair.BeginAnewAsync"/>.</exception>
    public static Task BeginAnewAsync(string dataFolder, CancellationToken ct = default) =>
        StoreRepair.BeginAnewAsync(StoreOf(dataFolder), TimeProvider.System, ct);

    private static string StoreOf(string dataFolder)
    {
        ArgumentException.ThrowIfNullOrEmpty(dataFolder);
        var folder = Path.GetFullPath(dataFolder);
        var store = NodeFolders.StoreOf(folder);

        // Also accept the path of the store folder itself, because the error message for a damaged
        // store shows that path.
        return !Directory.Exists(store) && ManifestFile.ExistsIn(folder) ? folder : store;
    }
}
