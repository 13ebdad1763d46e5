using Waverless.Cluster.Placement;
using Waverless.Kv.Logs;

namespace Waverless.Cluster.Leases;

/// <summary>
/// Compares the partitions that this node serves with the log whenever the database may have lost commits.
/// Closes the shards that differ, so that they are loaded again. Not thread-safe.
/// </summary>
/// <param name="parts">The dependencies.</param>
/// <param name="loader">Loads the closed shards.</param>
internal sealed class CopyCheck(LeaseParts parts, ShardLoader loader)
{
    private const string Subject = "the state of the log";

    private Task _running = Task.CompletedTask;
    private string? _server;
    private bool _isDue;
    private bool _isComplete = true;

    /// <summary>Starts a comparison if one is due. Completes when none is running. Never fails.</summary>
    public Task StepAsync(RegistryView view)
    {
        if (_server is not null && _server != view.Server)
        {
            LeaseLog.ServerChanged(parts.Logger);
            _isDue = true;
        }

        _server = view.Server;
        _isDue |= view.MayHaveLostCommits;
        if (_running.IsCompleted && (_isDue || !_isComplete))
        {
            _isDue = false;
            _running = RunAsync();
        }

        return _running;
    }

    private async Task RunAsync()
    {
        try
        {
            // A running load can have read its partition before the loss.
            _isComplete = !loader.IsBusy;
            await CompareAsync((ILoggedEngine)parts.Engine);
            parts.Health.Clear(ClusterWork.Load, Subject);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            _isComplete = false;
            if (!parts.Stopping.IsCancellationRequested)
            {
                parts.Health.Fail(ClusterWork.Load, Subject, failure.Message);
            }
        }
    }

    private async Task CompareAsync(ILoggedEngine engine)
    {
        // Read the local revisions before the database's revisions. Otherwise, a commit between the
        // two reads would look as if the database had lost it.
        var copies = parts
            .Engine.Partitions.Where(id => parts.Owners.IsLocal(id))
            .Select(engine.HeadOf)
            .OfType<LogHead>()
            .ToList();
        var shards = copies.Select(copy => PartitionOwners.ShardOf(copy.Partition)).ToHashSet();
        var found = await parts.Database.Log.FindAsync(shards, parts.Stopping);
        var heads = found.ToDictionary(static head => head.Partition);
        foreach (var copy in copies)
        {
            var head = heads.GetValueOrDefault(copy.Partition);
            var stored = head?.Revision ?? 0;
            if (stored < copy.Revision)
            {
                LeaseLog.CommitsLost(parts.Logger, copy.Partition, stored, copy.Revision);
            }

            var isReplaced = engine.HeadOf(copy.Partition)?.History != copy.History;
            if (!isReplaced && (stored < copy.Revision || head?.History != copy.History))
            {
                parts.Owners.Close(PartitionOwners.ShardOf(copy.Partition));
                loader.Signal();
            }
        }
    }
}
