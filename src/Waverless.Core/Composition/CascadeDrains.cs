using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Nodes;

/// <summary>Does this node's part of draining a version that declares <c>drain</c>. Thread-safe.</summary>
/// <remarks>
/// A drain first delays only the work that begins cascades. Other apps can still send events, so an app that
/// seems empty is frozen and checked again. If that check finds work, the app is thawed.
/// </remarks>
internal sealed class CascadeDrains(NodeFoundation node, EventQueues queues, AppRemover remover)
    : ICascadeDrain
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, DeployedApp> _held = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public async Task DrainAsync(string app, TimeSpan timeout, CancellationToken ct)
    {
        string? work = null;
        Hold(app, isFrozen: false);
        var poll = new Poll(remover.Delays, CascadeHold.PollInterval) { Timeout = timeout };
        await poll.UntilAsync(
            async () =>
            {
                work = await FindWorkAsync(app, []);
                for (var sweep = 0; sweep < CascadeHold.Sweeps && work is null; sweep++)
                {
                    Hold(app, isFrozen: true);
                    work = await FindWorkAsync(app, []);
                }

                Hold(app, isFrozen: work is null);
                return work is null || node.Tasks.IsStopping;
            },
            ct
        );
        if (work is not null)
        {
            throw CascadeHold.NotDrained(app, timeout, work);
        }
    }

    /// <inheritdoc/>
    public void Hold(string app, bool isFrozen)
    {
        if (Change(app, isHeld: true, isFrozen))
        {
            remover.Wake(app);
        }
    }

    /// <inheritdoc/>
    public void End(string app)
    {
        if (Change(app, isHeld: false, isFrozen: false))
        {
            remover.Wake(app);
        }
    }

    /// <inheritdoc/>
    public async Task<string?> FindWorkAsync(string app, List<int> empty)
    {
        if (node.Catalog.GateOf(app).IsChanging)
        {
            return "the app is being repartitioned";
        }

        var partitions = PartitionsOf(app).ToList();
        var lanes = partitions.SelectMany(partition => queues.Find(partition)?.Lanes ?? []);
        if (lanes.FirstOrDefault(lane => !lane.IsIdle) is { } running)
        {
            return $"'{running.Function}' runs for an event";
        }

        if (remover.Deployer.IsBusy(app))
        {
            return "a call is running";
        }

        foreach (var partition in partitions.Where(IsServed))
        {
            if (await FindEventsAsync(partition) is { } events)
            {
                return $"partition {partition.Number} {events}";
            }

            // A partition that has moved away in the meantime is missing without being empty.
            if (IsServed(partition))
            {
                empty.Add(partition.Number);
            }
        }

        return null;
    }

    /// <inheritdoc/>
    public IEnumerable<PartitionId> PartitionsOf(string app)
    {
        var count = node.Catalog.Current.Apps.GetValueOrDefault(app)?.Partitions.Count ?? 1;
        return AppRemover
            .PartitionsOf(app)
            .Take(Math.Max(count, node.Catalog.GateOf(app).Involved));
    }

    private bool IsServed(PartitionId partition) => node.Connection?.IsServed(partition) ?? true;

    private async Task<string?> FindEventsAsync(PartitionId partition)
    {
        var engine = node.Parts.Engine;
        try
        {
            foreach (var state in new[] { EventState.Ready, EventState.Due })
            {
                if (
                    await engine.ReadEventFunctionsAsync(partition, state, default)
                    is [var first, ..]
                )
                {
                    return $"has {(state == EventState.Due ? "retries" : "events")} of '{first}'";
                }
            }

            var outbox = new EventQuery("", EventState.Outbox);
            return await engine.ReadEventsAsync(partition, outbox, default, 1, default) is []
                ? null
                : "has events for other partitions";
        }
        catch (StorageException failure)
        {
            return $"is unavailable ({failure.Message})";
        }
    }

    /// <summary>Returns whether events or timers may continue.</summary>
    private bool Change(string app, bool isHeld, bool isFrozen)
    {
        using var locked = _lock.EnterScope();
        var current = node.Catalog.Current.Apps.GetValueOrDefault(app);
        var before = _held.GetValueOrDefault(app);
        var hasEnded = before is not null && (!isHeld || before != current);
        if (hasEnded)
        {
            Release(before!, isReplaced: before != current);
        }

        if (!isHeld || current is null)
        {
            return hasEnded;
        }

        _held[app] = current;
        var hold = current.Hold ??= new(app, remover.Delays);
        if (hold.IsFrozen == isFrozen)
        {
            return hasEnded;
        }

        if (isFrozen)
        {
            hold.Freeze();
            current.LayoutGate.Hold();
            return hasEnded;
        }

        current.LayoutGate.Release();
        hold.Thaw();
        return true;
    }

    private void Release(DeployedApp version, bool isReplaced)
    {
        var hold = version.Hold!;
        _held.Remove(version.Manifest.Name);
        if (hold.IsFrozen)
        {
            version.LayoutGate.Release();
        }

        if (!isReplaced)
        {
            version.Hold = null;
        }

        hold.End(isReplaced);
    }
}
