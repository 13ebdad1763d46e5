using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Repartitioning;

namespace Waverless.Nodes;

/// <summary>Does the steps of an app's removal on this node. Each step can be repeated.</summary>
internal sealed class AppRemover(
    NodeFoundation node,
    NodeEvents events,
    NodeWrites writes,
    NodeTimers timers
)
{
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);
    public static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>Time for which callers wait for a removal, in addition to the drain timeout.</summary>
    private static readonly TimeSpan FinishTimeout = TimeSpan.FromSeconds(60);

    public required AppDeployer Deployer { get; init; }

    public required Repartitioner Layouts { get; init; }

    public required InvocationListeners Listeners { get; init; }

    public BackgroundTasks Tasks => node.Tasks;

    /// <summary>Clock for waits. It also runs while a test has frozen the node's clock.</summary>
    public TimeProvider Delays => node.Parts.Delays;

    /// <summary>Maximum time for which a caller waits for a removal.</summary>
    public TimeSpan WaitTimeout => node.Parts.Settings.DrainTimeout + FinishTimeout;

    private IStorageEngine Engine => node.Parts.Engine;

    private ILogger Logger => field ??= node.Parts.Loggers.CreateLogger<AppDeployer>();

    public AppRemoval Find(string app) => node.Catalog.Removals.GetValueOrDefault(app);

    /// <summary>Returns <see cref="AppRemoval.DeletedMicros"/> for a deletion that begins.</summary>
    public long NextDeletion(long previous) =>
        Math.Max(
            previous + 1,
            (node.Parts.Time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks
                / TimeSpan.TicksPerMicrosecond
        );

    /// <summary>Returns whether an app has keys or records on any node, or events on this node.</summary>
    /// <exception cref="StorageException">A partition is unavailable.</exception>
    public async Task<bool> HasDataAsync(string app)
    {
        var store = new LayoutStore(app, Engine, Tasks, node.Stopping);
        var all = PartitionsOf(app);
        foreach (var partition in node.Connection is null ? all.Intersect(Engine.Partitions) : all)
        {
            var records = await store.ScanAsync(
                partition.Number,
                KeyArea.System,
                KvRange.Prefix(default, 3) with
                {
                    IsKeysOnly = true,
                }
            );
            if (
                !records.Entries.All(PartitionEraser.IsKept)
                || await store.HasAsync(partition.Number, KeyArea.Data, default)
            )
            {
                return true;
            }
        }

        return await HasLocalEventsAsync(app);
    }

    /// <exception cref="StorageException">A partition is unavailable.</exception>
    public async Task<bool> HasLocalEventsAsync(string app)
    {
        foreach (var partition in PartitionsOf(app).Intersect(node.LocalEngine.Partitions))
        {
            if (node.IsLocal(partition) && await HasEventsAsync(partition))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the number of partitions in the stored layout of an app.</summary>
    /// <exception cref="StorageException">Partition 0 is unavailable.</exception>
    public async Task<int> CountPartitionsAsync(string app) =>
        (await new LayoutStore(app, Engine, Tasks, node.Stopping).ReadPlanAsync())?.Involved ?? 1;

    /// <summary>Rejects the new calls of an app and holds its events, or undoes this.</summary>
    public void SetDraining(string app, bool isDraining)
    {
        var gate = node.Catalog.GateOf(app);
        if (gate.IsDraining != isDraining)
        {
            gate.IsDraining = isDraining;
            Wake(app);
        }
    }

    /// <summary>Waits for the invocations of a draining app, at most for the drain timeout.</summary>
    public async Task DrainAsync(string app)
    {
        var poll = new Poll(Delays, PollInterval) { Timeout = node.Parts.Settings.DrainTimeout };
        var hasEnded = await poll.UntilAsync(() =>
            !node.Catalog.GateOf(app).IsDraining
            || Tasks.IsStopping
            || (!Deployer.IsBusy(app) && InboxesOf(app).All(inbox => inbox.IsIdle))
        );
        if (!hasEnded)
        {
            Apps.Log.RemovalNotDrained(Logger, app, poll.Timeout);
        }

        foreach (var inbox in InboxesOf(app))
        {
            await inbox.Completions.FlushAllAsync();
        }
    }

    /// <summary>Unloads an app, frees its state in memory, and records the state of its data.</summary>
    public async Task UnloadAsync(string app, AppRemoval removal)
    {
        if (Find(app) is { Phase: not RemovalPhase.Deleting } known)
        {
            node.Catalog.SetRemoval(app, known with { Phase = RemovalPhase.Kept });
        }

        await Deployer.RemoveAsync(app);
        await Layouts.RemoveAsync(app);
        if (
            removal.Phase == RemovalPhase.Deleting
            || removal.DeletedMicros > Find(app).DeletedMicros
        )
        {
            node.Parts.Layouts.Remove(app);
        }

        foreach (var partition in PartitionsOf(app))
        {
            timers.Deadlines.Drop(partition);
        }

        foreach (var inbox in InboxesOf(app))
        {
            await ReleaseIfEmptyAsync(inbox.Id);
        }

        Listeners.Remove(app);
        node.Warming.Statistics.Remove(app);
        node.Backlog.Remove(app);
        timers.Missing.Remove(app);
        node.Health.Clear(LayoutWork.Repartition, app);
        node.Health.Clear(QueueWork.DeadLetterPurge, app);
        node.Catalog.SetRemoval(app, removal);
        node.Catalog.GateOf(app).IsDraining = false;
        // Messages that have arrived after a deletion become dead letters.
        WakeLanes(app);
        if (removal.Phase == RemovalPhase.Deleting && Listeners.History is { } history)
        {
            await history.OverwriteDeletedAsync();
        }
    }

    /// <summary>Resumes the kept work of an app that is deployed again.</summary>
    public void OnDeployed(string app)
    {
        if (Find(app) is { Phase: not RemovalPhase.None } removal)
        {
            node.Catalog.SetRemoval(app, removal with { Phase = RemovalPhase.None });
            Wake(app);
        }
    }

    /// <summary>Deletes an app's data in those of the given partitions that this node serves.</summary>
    /// <remarks>
    /// An outbox can deliver to a partition that is already empty. A deletion therefore needs a second pass,
    /// after all partitions have finished the first.
    /// </remarks>
    /// <param name="app">Name of the app.</param>
    /// <param name="numbers">Numbers of the partitions.</param>
    /// <param name="confirm">See <see cref="PartitionEraser"/>.</param>
    /// <param name="used">Number of partitions that get the next generation even if they are empty.</param>
    /// <returns>The numbers of the partitions that are empty, including their outboxes.</returns>
    /// <exception cref="StorageException">A partition is unavailable.</exception>
    public async Task<List<int>> EraseAsync(
        string app,
        IEnumerable<int> numbers,
        Func<Task> confirm,
        int used = 0
    )
    {
        var store = new LayoutStore(app, Engine, Tasks, node.Stopping);
        var served = numbers.Where(IsServed).ToList();
        if (
            served.Contains(0)
            && node.Rules
                is not {
                    IsLoaded: true,
                    Count: 0,
                    PauseCount: 0,
                    Limits.IsEmpty: true,
                    Resumes.IsEmpty: true
                }
        )
        {
            await confirm();
            await node.RuleStore.RemoveAsync(app, node.Stopping);
        }

        if (served.Contains(0))
        {
            await node.Parts.Entities.Records!.RemoveAsync(app, confirm);
        }

        var stored = node
            .LocalEngine.Partitions.Where(partition => partition.App == app)
            .Concat(PartitionsOf(app).Take(used))
            .ToHashSet();
        // A partition that has moved away in the meantime is missing without being empty.
        served.RemoveAll(number => !IsServed(number));
        foreach (var partition in served.Select(store.IdOf).Where(stored.Contains).ToList())
        {
            // A large message in the outbox needs its blob until the delivery.
            if (
                await store.HasAsync(partition.Number, KeyArea.System, PayloadKeys.Prefix)
                && await IsSendingAsync(partition)
            )
            {
                served.Remove(partition.Number);
                continue;
            }

            var eraser = new PartitionEraser(
                store,
                partition.Number,
                node.LocalEngine.As<IRepartitionable>() is not null,
                confirm,
                node.Catalog.Plugins
            )
            {
                Generation = node.Connection is null
                    ? AppGeneration.None
                    : node.Catalog.GenerationOf(app),
            };
            await eraser.EraseAsync();
            if (eraser.ForeignEvents > 0)
            {
                Apps.Log.ForeignEventsDeleted(Logger, eraser.ForeignEvents, app);
            }

            if (await IsSendingAsync(partition) || !IsServed(partition.Number))
            {
                served.Remove(partition.Number);
                continue;
            }

            await confirm();
            writes.Collector.Owners.RemoveAll(partition);
            events.Handover.Drop(partition);
            await ReloadAsync(partition);
            await writes.Locks.RevokeAsync(partition);
            if (node.LocalEngine.As<IRepartitionable>() is not null)
            {
                var objects = new Erasure(ErasureStep.Objects);
                await store.CommitAsync(partition.Number, objects.ToCommit());
                await store.CommitAsync(partition.Number, Erasure.Purge.ToCommit());
            }
        }

        return served;

        bool IsServed(int number) => node.Connection?.IsServed(store.IdOf(number)) ?? true;
    }

    public static IEnumerable<PartitionId> PartitionsOf(string app) =>
        Enumerable.Range(0, PartitionId.CountMax).Select(number => new PartitionId(app, number));

    private IEnumerable<PartitionInbox> InboxesOf(string app) =>
        PartitionsOf(app).Select(events.Queues.Find).OfType<PartitionInbox>();

    private void WakeLanes(string app)
    {
        foreach (var inbox in InboxesOf(app))
        {
            inbox.Held?.Wake();
        }

        foreach (var lane in InboxesOf(app).SelectMany(inbox => inbox.Lanes))
        {
            lane.Wake();
        }
    }

    /// <summary>Starts the events and timers that the gate of an app no longer holds.</summary>
    public void Wake(string app)
    {
        WakeLanes(app);
        foreach (var partition in PartitionsOf(app).Intersect(Engine.Partitions))
        {
            timers.Deadlines.Open(partition);
        }
    }

    /// <summary>Frees the lanes of a partition. Lanes with events stay, which preserves the order.</summary>
    private async Task ReleaseIfEmptyAsync(PartitionId partition)
    {
        try
        {
            if (!await HasWorkAsync(partition))
            {
                events.Queues.Remove(partition);
                await ReloadAsync(partition);
            }
        }
        catch (StorageException)
        {
            // The partition has moved, and its next owner loads the events.
        }
    }

    /// <summary>Loads the events that have arrived while the lanes of a partition were freed.</summary>
    private async Task ReloadAsync(PartitionId partition)
    {
        if (await HasWorkAsync(partition))
        {
            await events.Handover.RunAsync(
                partition,
                await events.Handover.BeginAsync(Engine, partition, default, wasOwned: true)
            );
        }
    }

    private async Task<bool> HasEventsAsync(PartitionId partition) =>
        await HasWorkAsync(partition)
        || await Engine.ReadEventFunctionsAsync(partition, EventState.Dead, default) is not [];

    private async Task<bool> HasWorkAsync(PartitionId partition)
    {
        foreach (var state in new[] { EventState.Ready, EventState.Due, EventState.Delayed })
        {
            if ((await Engine.ReadEventFunctionsAsync(partition, state, default)).Count > 0)
            {
                return true;
            }
        }

        return await IsSendingAsync(partition);
    }

    private async Task<bool> IsSendingAsync(PartitionId partition) =>
        await Engine.ReadEventsAsync(partition, new("", EventState.Outbox), default, 1, default)
            is not [];
}
