using System.Collections.Concurrent;
using Waverless.Apps;
using Waverless.Cluster.Messages.Wire;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.Cluster.Deployment;

/// <summary>
/// Removes apps from all nodes. The app's record contains the current step, and the node that finishes a step
/// last begins the next one. A removal therefore does not depend on the node that has started it.
/// </summary>
internal sealed class ClusterRemovals(
    CatalogStore store,
    IPackageDepot depot,
    NodeServices node,
    Func<IReadOnlyCollection<NodeId>> members
)
{
    /// <summary>Maximum number of nodes or partitions that a health entry names.</summary>
    private const int NamedMax = 8;

    // The unfinished removals, as this node has applied them.
    private readonly ConcurrentDictionary<string, RemovalRecord> _pending = new(
        StringComparer.Ordinal
    );

    // Apps whose files could not be deleted. Only the catalog's loop uses the set.
    private readonly HashSet<string> _failed = new(StringComparer.Ordinal);

    public required ClusterGenerations Generations { get; init; }

    public required StoredEvents Events { get; init; }

    private AppRemover Remover => node.Remover;

    private uint Self => node.Parts.Settings.NodeId;

    /// <inheritdoc cref="IApps.RemoveAsync"/>
    public async Task<bool> RemoveAsync(string app, AppDataPolicy data, CancellationToken ct)
    {
        while (true)
        {
            var found = await WaitAsync(app, ct);
            var record = found?.Record ?? new AppRecord { App = app };
            // Without a record, this node may have removed the app before it was part of a cluster.
            var isKept = found is null
                ? node.Catalog.IsRemoved(app)
                : record.DataPhase == RemovalPhase.Kept;
            if (
                isKept
                    ? data == AppDataPolicy.Keep
                    : record.Active.Length == 0
                        && depot.ActiveHash(app).Length == 0
                        && !(data == AppDataPolicy.Delete && await HasDataAsync(app, ct))
            )
            {
                return isKept;
            }

            // The new number also cancels a deployment that is being prepared.
            var number = ++record.Deployment;
            record.Preparing = "";
            record.Removal = new RemovalRecord
            {
                Number = number,
                Step = RemovalStep.Drain,
                DeletesData = data == AppDataPolicy.Delete,
                WasKept = isKept,
            };
            if (await store.ReplaceAsync(record, found?.Number, ct))
            {
                return
                    (await WaitAsync(app, ct))?.Record is { } ended
                    && ended.RefusedRemoval >= number
                    ? throw AppOperationException.BuiltIn(app, $"node {ended.RefusedBy}")
                    : true;
            }
        }
    }

    /// <summary>Waits while an app is being removed, and returns its record.</summary>
    /// <exception cref="AppOperationException">The wait has timed out.</exception>
    public async Task<(AppRecord Record, ulong Number)?> WaitAsync(string app, CancellationToken ct)
    {
        (AppRecord Record, ulong Number)? found = null;
        var poll = new Poll(Remover.Delays, AppRemover.PollInterval)
        {
            Timeout = Remover.WaitTimeout,
        };
        var hasEnded = await poll.RepeatAsync(
            async () =>
                !_pending.ContainsKey(app)
                && (found = await store.FindAsync(app, ct))?.Record.IsRemoving != true,
            isDone => isDone || node.Tasks.IsStopping,
            ct
        );
        return hasEnded ? found : throw AppOperationException.Pending(app);
    }

    /// <summary>Unloads an app if its record requires that. Returns false if the disk has failed.</summary>
    public async Task<bool> TryUnloadAsync(AppRecord record)
    {
        var known = Remover.Find(record.App);
        // A restored record can lack a deletion, whose history must stay hidden.
        var wanted = new AppRemoval(
            record.DataPhase,
            Math.Max(record.DeletedMicros, known.DeletedMicros)
        )
        {
            Number = record.DataPhase == RemovalPhase.None ? known.Number : record.Removal.Number,
        };
        if (wanted.Phase == RemovalPhase.None)
        {
            if (wanted.DeletedMicros <= known.DeletedMicros && known.Phase != RemovalPhase.Deleting)
            {
                return true;
            }

            // This node has missed a deletion. The stored data belongs to the next deployment.
            wanted = wanted with
            {
                Phase = RemovalPhase.Kept,
            };
        }
        else if (wanted == known && !_failed.Contains(record.App))
        {
            return true;
        }

        try
        {
            await depot.RemoveAsync(record.App, wanted);
            _failed.Remove(record.App);
            node.Tasks.Health.Clear(NodeWork.Removal, record.App);
            return true;
        }
        catch (Exception failure)
            when (!node.Tasks.IsStopping && failure is not OutOfMemoryException)
        {
            _failed.Add(record.App);
            node.Tasks.Health.Fail(NodeWork.Removal, record.App, failure.Message);
            return false;
        }
    }

    /// <summary>Starts this node's part of the current step, after the record has been applied.</summary>
    public void Follow(AppRecord record)
    {
        var app = record.App;
        Generations.Apply(record);
        Remover.SetDraining(
            app,
            record.CurrentRemoval?.Step == RemovalStep.Drain && !depot.IsBuiltIn(app)
        );
        if (!record.IsRemoving)
        {
            _pending.TryRemove(app, out _);
        }
        else if (!IsSameStep(_pending.GetValueOrDefault(app), record.Removal))
        {
            var step = _pending[app] = record.Removal;
            node.Tasks.Start(() => RunAsync(app, step));
        }
    }

    /// <summary>Ends the removals and generations whose records the cluster's metadata has lost.</summary>
    public void EndLost(IEnumerable<string> recorded)
    {
        foreach (var app in _pending.Keys.Union(node.Catalog.Removals.Keys).Except(recorded))
        {
            Follow(new AppRecord { App = app });
        }
    }

    private static bool IsSameStep(RemovalRecord? one, RemovalRecord other) =>
        one?.Number == other.Number && one.Step == other.Step;

    private async Task<bool> HasDataAsync(string app, CancellationToken ct) =>
        await Remover.HasDataAsync(app) || await Events.ExistOnOtherNodesAsync(app, ct);

    private async Task RunAsync(string app, RemovalRecord step)
    {
        await node.Ready;
        if (step.Step == RemovalStep.Drain)
        {
            await Remover.DrainAsync(app);
        }

        await new BackgroundLoop(node.Tasks, AppRemover.RetryDelay, NodeWork.Removal, app)
        {
            While = () => ReferenceEquals(_pending.GetValueOrDefault(app), step),
            IsTransient = failure => failure is StorageException,
        }.RunAsync(async () =>
            await ContinueAsync(app, step) is { } failure ? Round.Failed(failure) : Round.Later
        );
    }

    /// <summary>Does and records this node's part of a step. Returns the obstacle, or null.</summary>
    private async Task<string?> ContinueAsync(string app, RemovalRecord step)
    {
        if (step.Step > RemovalStep.Sweep)
        {
            return "The removal needs a later version of Waverless. Update this node";
        }

        var isErasing = step.Step >= RemovalStep.Erase;
        List<uint>? own = isErasing ? null : [Self];

        // The second pass deletes the failures that were being stored during the first.
        var failures = isErasing ? node.Parts.SharedHistory?.Store : null;
        while (await FindAsync(app, step) is var (record, number))
        {
            if (failures is not null)
            {
                await failures.DeleteAsync(app, AppGeneration.After(record.DeletedMicros));
                failures = null;
            }

            var finished = record.Removal.Finished;
            var all = isErasing
                ? Enumerable.Range(0, PartitionId.CountMax).Select(partition => (uint)partition)
                : members().Select(member => member.Value);
            var open = all.Except(finished).ToList();
            own ??= (
                await Remover.EraseAsync(
                    app,
                    open.Select(partition => (int)partition),
                    ConfirmAsync,
                    Math.Max(1, step.Partitions)
                )
            ).ConvertAll(partition => (uint)partition);
            if (step.Step == RemovalStep.Drain && depot.IsBuiltIn(app))
            {
                (record.RefusedRemoval, record.RefusedBy) = (step.Number, Self);
                record.Removal = step.WasKept ? new RemovalRecord { Number = step.Number } : null;
            }
            else if (open.TrueForAll(own.Contains))
            {
                await AdvanceAsync(record, number);
            }
            else if (open.Exists(own.Contains))
            {
                finished.Add(open.Intersect(own));
            }
            else
            {
                return step.Step == RemovalStep.Drain
                    ? null
                    : $"Waiting for {(isErasing ? "the owners or outboxes of partitions" : "nodes")} "
                        + string.Join(", ", open.Take(NamedMax));
            }

            if (await store.ReplaceAsync(record, number, default))
            {
                break;
            }
        }

        return null;

        async Task ConfirmAsync() =>
            _ =
                await FindAsync(app, step)
                ?? throw new StorageException(
                    StorageError.Unavailable,
                    "Another node has continued the removal."
                );
    }

    /// <summary>Reads the record of an app. Returns null if the step has ended.</summary>
    private async Task<(AppRecord Record, ulong Number)?> FindAsync(
        string app,
        RemovalRecord step
    ) =>
        await store.FindAsync(app, default) is { } found
        && IsSameStep(found.Record.CurrentRemoval, step)
            ? found
            : null;

    private async Task AdvanceAsync(AppRecord record, ulong number)
    {
        var removal = record.Removal;
        if (removal.Step == RemovalStep.Drain)
        {
            record.Active = "";
            if (removal.DeletesData)
            {
                record.DeletedMicros = Remover.NextDeletion(record.DeletedMicros);
            }
        }
        else if (removal.Step == RemovalStep.Unload)
        {
            await store.DeleteVersionsAsync(record, number, default);
            record.Versions.Clear();
            removal.Partitions = removal.DeletesData
                ? await Remover.CountPartitionsAsync(record.App)
                : 0;
        }

        removal.Finished.Clear();
        removal.Step = removal
            is { Step: RemovalStep.Sweep }
                or { Step: RemovalStep.Unload, DeletesData: false }
            ? RemovalStep.Done
            : removal.Step + 1;
    }
}
