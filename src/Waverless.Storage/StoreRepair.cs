using Waverless.Kv;
using Waverless.Storage.Recovery;

namespace Waverless.Storage;

/// <summary>
/// Repairs a store that cannot be opened because its write-ahead log is damaged. A repair loses
/// acknowledged commits, so prefer restoring a recent backup.
/// </summary>
internal static class StoreRepair
{
    /// <summary>Returns the data that a repair would lose, without changing the store.</summary>
    /// <param name="folder">Data folder of the engine. No engine may have it open.</param>
    /// <param name="ct">Cancels the inspection.</param>
    /// <returns>
    /// The data that a repair would lose. Null if the write-ahead log is complete.
    /// </returns>
    /// <exception cref="StorageException">
    /// <c>FolderInUse</c>: an engine has the store open. <c>Corrupted</c>: other files are damaged
    /// too, so the store can only be restored from a backup. <c>FolderUnusable</c>: a file cannot
    /// be read.
    /// </exception>
    public static Task<RepairReport?> InspectAsync(string folder, CancellationToken ct = default) =>
        Task.Run(() => new LogRepair(folder).Inspect(), ct);

    /// <summary>
    /// Copies the log files to a folder next to the store, then truncates the log before the damage.
    /// The store gets a new <see cref="Revision.Incarnation"/>. New revisions are higher than all
    /// earlier ones, so that no acknowledged revision is issued again. Triggers are paused, as after
    /// a restore from a backup.
    /// </summary>
    /// <param name="folder">Data folder of the engine. No engine may have it open.</param>
    /// <param name="time">Clock for the new incarnation.</param>
    /// <param name="ct">Cancels the repair before it starts.</param>
    /// <returns>The lost data. Null if there was nothing to repair.</returns>
    /// <exception cref="StorageException">See <see cref="InspectAsync"/>.</exception>
    public static Task<RepairReport?> RepairAsync(
        string folder,
        TimeProvider time,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(time);
        return Task.Run(() => new LogRepair(folder).Run(time.GetUtcNow()), ct);
    }

    /// <summary>
    /// Prepares a store whose folder was replaced with an old copy. Without this call, the store
    /// would reuse revision numbers that other nodes and clients have already seen.
    /// </summary>
    /// <remarks>
    /// The store gets a new incarnation and continues with higher revision numbers. Triggers are
    /// paused, as they are after a restore.
    /// </remarks>
    /// <param name="folder">Data folder of the engine. No engine may have it open.</param>
    /// <param name="time">Clock for the new incarnation.</param>
    /// <param name="ct">Cancels the change before it starts.</param>
    /// <exception cref="StorageException">
    /// See <see cref="InspectAsync"/>. <c>Corrupted</c> is also thrown if the store must be
    /// repaired first.
    /// </exception>
    public static Task BeginAnewAsync(
        string folder,
        TimeProvider time,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(time);
        return Task.Run(() => new LogRepair(folder).StartIncarnation(time.GetUtcNow()), ct);
    }
}
