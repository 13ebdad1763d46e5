using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Flow;

namespace Waverless.Events;

/// <summary>
/// Decides whether pauses, named limits and the concurrency of a function let an event start. Changes are
/// not thread-safe.
/// </summary>
internal sealed class StartPolicy(FunctionAddress address, FairSchedule schedule, EventParts parts)
{
    /// <summary>Runs of one key that wait for a connection before its further events stay queued.</summary>
    private const int ConnectionWaitsPerKey = 8;

    // A reference to the function would keep a removed app in memory.
    private ulong _catalogVersion;
    private ImmutableArray<LimitUse> _limits = [];
    private int _concurrency = FunctionLimits.ConcurrencyDefault;
    private Dictionary<string, (int Count, IFunctionThreads? Threads)>? _connectionWaits;
    private FlowWait? _wait;
    private int _remoteRuns;
    private long _runBytes;
    private int _nodes = 1;
    private bool _hasTooManyKeys;

    // The part of the schedule's shared count that a pause has left.
    private long _pausedBacklog;

    /// <summary>Number of running invocations.</summary>
    public int Running { get; private set; }

    /// <summary>Number of invocations that have ended.</summary>
    public long Ended { get; private set; }

    /// <summary>Number of running invocations that no other node executes.</summary>
    public int LocalRunning => Running - _remoteRuns;

    /// <summary>Number of events that count toward the soft limit of the app's backlog.</summary>
    public long SharedCount => Math.Max(0, schedule.SharedCount - _pausedBacklog);

    public bool HasLimits => !_limits.IsEmpty;

    /// <summary>Whether several events wait only because all slots of this node are taken.</summary>
    public bool IsSaturated =>
        !HasLimits && LocalRunning >= _concurrency && schedule.ReadyCount > 1;

    /// <summary>Whether no pause or limit holds back the whole function.</summary>
    public bool IsOpen => _wait is null && !IsHeld;

    public bool IsPaused => parts.Rules.IsPaused(address);

    private bool IsHeld => parts.Switch.IsHeld || !parts.Rules.IsLoaded || IsPaused;

    public bool IsKeyPaused(string? key) => key is not null && parts.Rules.IsPaused(address, key);

    public double WeightOf(string? key) => key is null ? 1 : parts.Rules.WeightOf(address, key);

    /// <summary>Reports that a key waits in commit order, because the function has too many keys.</summary>
    public void OnKeyRefused()
    {
        if (_hasTooManyKeys)
        {
            return;
        }

        _hasTooManyKeys = true;
        var reason =
            schedule.ShareCount < parts.Bounds.FairKeysMax
                ? "The waiting fairness keys fill the node's memory for events. Give bulk work one "
                    + "FairnessKey, or give the host more memory."
                : $"More than {parts.Bounds.FairKeysMax} fairness keys are waiting. Give bulk work one "
                    + "FairnessKey, or raise 'Waverless:FairKeysMax'.";
        LimitLog.TooManyKeys(parts.Logger, address, reason);
        parts.Tasks.Health.GiveUp(QueueWork.Fairness, address, reason);
    }

    /// <summary>Ends the report of <see cref="OnKeyRefused"/> when half of the keys are free.</summary>
    public void ReviewKeys()
    {
        if (
            _hasTooManyKeys
            && schedule.ShareCount <= parts.Bounds.FairKeysMax / 2
            && (schedule.ShareCount <= 1 || parts.Memory.WaitingBytes <= parts.Memory.LanesBytesMax)
        )
        {
            _hasTooManyKeys = false;
            parts.Tasks.Health.Clear(QueueWork.Fairness, address);
        }
    }

    /// <summary>Returns the pause or limit that holds back a key, or null.</summary>
    public FlowWait? WaitOf(string? key)
    {
        if (parts.Switch.IsPaused || IsPaused)
        {
            return new(WaitReason.Paused);
        }

        if (IsKeyPaused(key))
        {
            return new(WaitReason.Paused, IsForKey: true);
        }

        return IsHeld ? new(WaitReason.Partition) : schedule.Find(key)?.Wait ?? _wait;
    }

    /// <summary>Sets or clears the wait of a key, or without an account that of the function.</summary>
    public void SetWait(KeyAccount? account, FlowWait? wait)
    {
        if (account is null)
        {
            _wait = wait;
        }
        else
        {
            schedule.SetWait(account, wait);
        }
    }

    /// <summary>Applies the current settings and pauses of the function.</summary>
    public void Refresh()
    {
        if (parts.Catalog.Current is var catalog && catalog.Version != _catalogVersion)
        {
            _catalogVersion = catalog.Version;
            catalog.TryFind(address.App, address.Function, out var function);
            _concurrency = function?.Gate.Concurrency ?? FunctionLimits.ConcurrencyDefault;
            _limits = function?.Manifest.LimitedBy ?? [];
        }

        if (IsPaused)
        {
            _pausedBacklog = long.MaxValue;
        }
        else
        {
            _pausedBacklog =
                _pausedBacklog > 0 ? Math.Min(_pausedBacklog, schedule.SharedCount) : 0;
        }
    }

    /// <summary>Restores the backlog of a pause with an event from before a restart or a move.</summary>
    public void Recover(PendingEvent pending, LaneShare share)
    {
        if (
            _pausedBacklog < long.MaxValue
            && share.Account is { Key: null } or { Count: 0 }
            && pending.Record.CreatedMs <= parts.Rules.ResumedMsOf(address)
        )
        {
            _pausedBacklog++;
        }
    }

    /// <summary>Returns whether a key can start an event, or holds back the key.</summary>
    public bool Admits(KeyAccount account)
    {
        if (account.Key is not { } key)
        {
            return true;
        }

        var isPaused = IsKeyPaused(key);
        if (isPaused || _connectionWaits?.GetValueOrDefault(key).Count >= ConnectionWaitsPerKey)
        {
            var reason = isPaused ? WaitReason.Paused : WaitReason.Concurrency;
            schedule.SetWait(account, new(reason, IsForKey: true));
            return false;
        }

        return true;
    }

    /// <summary>Returns the share of the first event that starts despite pauses, or null.</summary>
    public LaneShare? FindUrgent(Func<int, bool> isLaneOpen)
    {
        while (
            schedule.Urgent.TryPeek(out var pending)
            && parts.Switch.IsRunning
            && parts.Rules.IsLoaded
        )
        {
            if (pending is { Stage: EventStage.Ready, Share: { } share } && isLaneOpen(share.Lane))
            {
                return share;
            }

            schedule.Urgent.Dequeue();
        }

        return null;
    }

    /// <summary>Returns whether the payloads of the running events leave room for the next event.</summary>
    public bool HasMemoryFor(LaneShare share) =>
        _runBytes == 0
        || _runBytes < parts.Memory.RunBytes
        || share.First.StoredBytes < EventMemory.LargePayloadBytes;

    /// <summary>Counts the start of a run. Returns the size that <see cref="End"/> must free.</summary>
    public int Begin(PendingEvent first, List<PendingEvent>? batch)
    {
        Running++;
        var bytes = batch?.Sum(static pending => pending.StoredBytes) ?? first.StoredBytes;
        if (bytes < EventMemory.LargePayloadBytes)
        {
            return 0;
        }

        _runBytes += bytes;
        parts.Memory.AddRunning(bytes);
        return bytes;
    }

    public void End(int bytes)
    {
        Running--;
        Ended++;
        if (bytes > 0)
        {
            _runBytes -= bytes;
            parts.Memory.AddRunning(-bytes);
        }
    }

    public bool HasSlot(int reserved) =>
        Running + reserved - Math.Min(_remoteRuns, (_nodes - 1L) * _concurrency) < _concurrency;

    /// <summary>Takes the named limits for a share's next event, or holds back its key or function.</summary>
    public bool TryAcquire(LaneShare share, ILimitWaiter waiter, out LimitPermit? permit)
    {
        permit = null;
        var account = share.Account;
        if (
            !HasLimits
            || share.First.IsConsumed
            || parts.Limiter.TryAcquire(
                _limits,
                account.Key,
                waiter,
                account,
                out permit,
                out var wait
            )
        )
        {
            return true;
        }

        SetWait(wait.IsForKey ? account : null, wait);
        return false;
    }

    /// <summary>Frees this node's slot of a run that another node executes.</summary>
    /// <param name="nodes">Number of nodes that may run the function.</param>
    public void BeginRemoteRun(int nodes)
    {
        // A run with a permit must not wait in another node's queue.
        _nodes = HasLimits ? 1 : Math.Max(1, nodes);
        _remoteRuns++;
    }

    public void EndRemoteRun() => _remoteRuns--;

    /// <summary>Counts the start (1) or end (-1) of a wait for a connection.</summary>
    /// <returns>Whether the key was held back and can start events again.</returns>
    /// <remarks>The waits of a key hold back only its own events, and count once for the function.</remarks>
    public bool CountConnectionWait(string key, int change, IFunctionThreads? threads)
    {
        _connectionWaits ??= [];
        if (!_connectionWaits.Remove(key, out var waits))
        {
            (waits.Threads = threads)?.BeginConnectionWait();
        }

        if ((waits.Count += change) > 0)
        {
            _connectionWaits[key] = waits;
        }
        else
        {
            waits.Threads?.EndConnectionWait();
        }

        if (
            waits.Count >= ConnectionWaitsPerKey
            || schedule.Find(key) is not { Wait.Reason: WaitReason.Concurrency } account
        )
        {
            return false;
        }

        schedule.SetWait(account, null);
        return true;
    }
}
