using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Repartitioning;

/// <summary>
/// Keeps the layout of one app current on this node. While the stored layout is not the declared one, the
/// node polls the plan and does its steps for the partitions that the node owns.
/// </summary>
internal sealed class AppLayout(LayoutParts parts, LayoutStore store, DeployedApp first)
{
    private static readonly TimeSpan PausePollInterval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, PartitionMover> _movers = [];
    private readonly LeftoverSurvey _leftovers = new(parts, store);
    private volatile DeployedApp _app = first;
    private volatile LayoutPlan? _plan;

    // The versions for which the plan was last amended and applied, and for which the movers exist.
    private DeployedApp? _amended;
    private DeployedApp? _applied;
    private DeployedApp? _moving;

    // The version that was last compared with the data, and the reason if it was refused.
    private (DeployedApp? App, AppRejectedException? Refusal) _surveyed;
    private bool _hasFailed;
    private volatile bool _isRemoved;
    private long _pausedAt;

    // 0: idle. 1: running. 2: running, and the plan must be read again.
    private int _state;

    /// <summary>The repartitioning of the app. Null if its data has the declared layout.</summary>
    public LayoutChange? Change =>
        _plan is { } plan && !IsSettled(plan, _app)
            ? new LayoutChange(store.App, plan.Step, IsBlocking: !plan.Layout.CanRun(_app.Manifest))
            : null;

    /// <summary>Gives a version its layout, before the version serves calls.</summary>
    public async ValueTask PrepareAsync(DeployedApp app)
    {
        app.LayoutGate.Time = parts.Delays;
        _app = app;
        if (parts.Peers is null)
        {
            try
            {
                await RefreshAsync(app);
                return;
            }
            catch (StorageException)
            {
                // The loop tries again, and reports the failure.
            }
        }

        Apply(null);
    }

    /// <summary>Reads the plan again if it can have changed.</summary>
    public void Wake()
    {
        _leftovers.Request();
        if (
            (parts.Peers is not null || _app.LayoutGate.IsChanging)
            && Interlocked.Exchange(ref _state, 2) == 0
        )
        {
            parts.Tasks.Start(RunAsync);
        }
    }

    /// <summary>Ends the work for a removed app. A later deployment continues the stored plan.</summary>
    public async Task StopAsync()
    {
        lock (_lock)
        {
            _isRemoved = true;
            var gate = _app.LayoutGate;
            (gate.Epoch, gate.Involved) = (0, 0);
            parts.Events.Catalog.SetChanging(gate, isChanging: false);
            gate.Open();
        }

        await new Poll(parts.Tasks.Delays, PausePollInterval).UntilAsync(() =>
            !parts.Readiness.IsReady || parts.Tasks.IsStopping || Volatile.Read(ref _state) == 0
        );
    }

    private static bool IsSettled(LayoutPlan plan, DeployedApp app) =>
        plan.Step == LayoutStep.None && plan.Layout.NeededBy(app.Manifest).IsSameAs(plan.Layout);

    private async Task RunAsync()
    {
        await parts.Readiness.Task;
        var loop = new BackgroundLoop(parts.Tasks, PollInterval, LayoutWork.Repartition, store.App)
        {
            While = () => !_isRemoved && parts.Events.Catalog.Current.Apps.ContainsKey(store.App),
        };
        do
        {
            Interlocked.Exchange(ref _state, 1);
            await loop.RunAsync(StepAsync);
        } while (Interlocked.CompareExchange(ref _state, 0, 1) != 1);

        _leftovers.Request();
    }

    /// <summary>Does a part of the work. The loop ends when the app has its layout.</summary>
    private async ValueTask<Round> StepAsync()
    {
        try
        {
            var app = _app;
            var plan = await RefreshAsync(app);
            var isSettled = IsSettled(plan, app);
            if (isSettled || app != _moving)
            {
                _movers.Clear();
                _moving = app;
            }

            if (isSettled)
            {
                return Round.Done;
            }

            if (!await WorkAsync(plan, app))
            {
                return Round.After(plan.IsPaused ? PausePollInterval : PollInterval);
            }

            await Task.Yield();
            return Round.Again;
        }
        catch (Exception failure)
            when (!parts.Tasks.IsStopping && failure is not OutOfMemoryException)
        {
            _movers.Clear();
            _hasFailed = true;
            Apply(null);
            var (round, isIdle) = (Round.Retry, Change is null && _app.LayoutGate.IsOpen);
            if (failure is not StorageException || !isIdle)
            {
                Log.StepFailed(parts.Logger, failure, store.App);
                round = Round.Failed(failure.Message);
            }

            return round with
            {
                Delay =
                    failure is AppRejectedException ? 100 * PollInterval
                    : isIdle ? 10 * PollInterval
                    : PollInterval,
            };
        }
    }

    private async ValueTask<LayoutPlan> RefreshAsync(DeployedApp app)
    {
        var plan = await store.ReadPlanAsync();
        await CheckVersionAsync(app, plan);
        plan ??= await CreatePlanAsync(app);
        while (
            _amended != app
            && plan is { Layout.IsSingle: false, Step: LayoutStep.None or LayoutStep.Clean }
        )
        {
            // A changed plan can be the work of another node, so it is checked again.
            var amended = await new LayoutSurvey(store).AmendAsync(plan, app.Manifest);
            (_amended, plan) = (amended.Revision == plan.Revision ? app : null, amended);
        }

        Apply(plan);
        return plan;
    }

    private async ValueTask CheckVersionAsync(DeployedApp app, LayoutPlan? plan)
    {
        try
        {
            foreach (var check in _surveyed.App == app ? [] : parts.Plugins.Of<IVersionCheck>())
            {
                if (
                    check.IsNeeded(app.Manifest, plan?.Layout)
                    || check.IsNeeded(app.Manifest, plan?.Other)
                )
                {
                    await check.CheckAsync(
                        store,
                        app.Manifest,
                        parts.Known.Find(store.App),
                        isDeployed: true,
                        parts.Peers
                    );
                }
            }

            _applied = _surveyed.Refusal is null ? _applied : null;
            _surveyed = (app, null);
        }
        catch (AppRejectedException refusal)
        {
            (_surveyed, _applied) = ((null, refusal), null);
            throw;
        }
    }

    private async ValueTask<LayoutPlan> CreatePlanAsync(DeployedApp app)
    {
        var declared = PartitionLayout.Of(app.Manifest);
        var known = _plan?.Layout ?? parts.Known.Find(store.App);

        // The node can know a later layout than a restored database has. A keyed layout always has a plan.
        var layout = known is { IsKeyed: false } ? known : declared;
        if (!layout.IsSingle)
        {
            layout = await new LayoutSurvey(store).InferAsync(
                parts.Plugins,
                layout,
                parts.Peers?.OtherVersionsOf(app) ?? []
            );
        }

        // An app that declares nothing stores no plan.
        var plan = LayoutPlan.First(layout);
        return declared.IsSingle && layout.IsSingle ? plan : await store.SaveAsync(plan);
    }

    /// <summary>Continues the plan. Returns whether more work can be done at once.</summary>
    private async Task<bool> WorkAsync(LayoutPlan plan, DeployedApp app)
    {
        var isLeader = parts.IsServed(store.IdOf(0));

        // Only the code that declares the next layout can find the partition keys of waiting work.
        var isAble =
            plan.Step > LayoutStep.Copy
            || (
                plan.Step != LayoutStep.None
                && plan.Layout.NeededBy(app.Manifest).IsSameAs(plan.Other)
            );
        var steps = new List<Task<bool>>();
        for (var number = 0; number < plan.Involved; number++)
        {
            // Other nodes may never have seen a plan that is cancelled.
            if (
                !isAble
                || !(plan.Step == LayoutStep.Undo ? isLeader : parts.IsServed(store.IdOf(number)))
            )
            {
                _movers.Remove(number);
                continue;
            }

            _movers.TryAdd(number, new PartitionMover(parts, store, app, number));
            steps.Add(_movers[number].ContinueAsync(plan));
            if (!plan.IsPaused)
            {
                // One partition at a time leaves room for the app.
                await steps[^1];
            }
        }

        var hasMore = (await steps.AllEndedAsync()).Contains(true);
        if (isLeader && await new LayoutLeader(parts, store).DecideAsync(plan, app) is { } next)
        {
            await store.SaveAsync(next);
            return true;
        }

        return hasMore;
    }

    /// <summary>Sets the layout and the gate of the app.</summary>
    /// <param name="read">The stored plan. Null to keep the plan that was read last.</param>
    private void Apply(LayoutPlan? read)
    {
        bool isResumed;
        lock (_lock)
        {
            if (_isRemoved)
            {
                return;
            }

            var (app, before) = (_app, _plan);
            var plan = _plan =
                read is null || (read.Revision < before?.Revision && parts.Peers is null)
                    ? before
                    : read;
            if (plan is not null && plan.Revision == before?.Revision && app == _applied)
            {
                return;
            }

            _applied = app;
            var usable = plan ?? Assume(app);

            // The closed gate does not stop every message of other apps, so they need the likeliest layout.
            var routing =
                usable
                ?? LayoutPlan.First(
                    parts.Known.Find(store.App) ?? PartitionLayout.Of(app.Manifest)
                );
            app.Partitions = routing.ToPartitioner(store.App);
            app.LayoutGate.Epoch = plan?.Epoch ?? 0;
            app.LayoutGate.Involved = plan?.Involved ?? 0;
            parts.Events.Catalog.SetChanging(
                app.LayoutGate,
                plan is null || !IsSettled(plan, app) || _surveyed.Refusal is not null
            );
            var isOpen =
                _surveyed.Refusal is null
                && usable is { IsPaused: false }
                && usable.Layout.CanRun(app.Manifest);
            isResumed = isOpen && !app.LayoutGate.IsOpen;
            if (isOpen)
            {
                app.LayoutGate.Open();
            }
            else
            {
                _pausedAt = app.LayoutGate.IsOpen ? parts.Delays.GetTimestamp() : _pausedAt;
                app.LayoutGate.Close(
                    _surveyed.Refusal?.Message
                        ?? Change?.Text
                        ?? $"Partition {store.IdOf(0)} is unavailable."
                );
            }

            if (plan is not null)
            {
                Record(before, plan);
            }
        }

        if (isResumed)
        {
            Resume();
        }
    }

    /// <summary>
    /// Returns a layout to use while partition 0 is unavailable, or null. The fences of the partitions reject
    /// the layout if it is outdated.
    /// </summary>
    private LayoutPlan? Assume(DeployedApp app)
    {
        var declared = PartitionLayout.Of(app.Manifest);
        return !_hasFailed ? null
            : (parts.Known.Find(store.App) ?? (declared.IsSingle ? declared : null)) is { } known
                ? LayoutPlan.First(known)
            : declared.IsKeyed || parts.Peers is not { HasFailover: false } ? null
            : new LayoutPlan(PartitionFence.Assumed, declared);
    }

    private void Record(LayoutPlan? before, LayoutPlan plan)
    {
        // A stopped node must not write to its folder. The first partition also stores the layout.
        if (
            !parts.Tasks.IsStopping
            && (
                parts.Known.Find(store.App) is { } known
                    ? !known.IsSameAs(plan.Layout)
                    : !plan.Layout.IsSingle || parts.Peers is { HasFailover: false }
            )
        )
        {
            parts.Known.Save(store.App, plan.Layout);
        }

        if (!plan.IsPaused && before is { IsPaused: true })
        {
            var pauseMs = (long)parts.Delays.GetElapsedTime(_pausedAt).TotalMilliseconds;
            Log.Switched(parts.Logger, store.App, plan.Layout.Count, pauseMs);
        }

        if (plan.Step == LayoutStep.Copy && before?.Step != LayoutStep.Copy)
        {
            Log.Copying(
                parts.Logger,
                store.App,
                plan.Layout.Count,
                plan.Other.Count,
                _app.LayoutGate.IsOpen ? "keeps running" : "is paused until then"
            );
        }
        else if (plan.Step == LayoutStep.None && before is { Step: not LayoutStep.None })
        {
            Log.Ended(parts.Logger, store.App, plan.Layout.Count);
        }
    }

    private void Resume()
    {
        for (var number = 0; number < PartitionId.CountMax; number++)
        {
            var inbox = parts.Queues.Find(store.IdOf(number));
            inbox?.Held?.Wake();
            foreach (var lane in inbox?.Lanes ?? [])
            {
                lane.Wake();
            }
        }

        store.Engine.PartitionsOf(store.App).ForEach(parts.Resume);
    }
}
