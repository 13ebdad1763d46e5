using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Flow;

namespace Waverless.Events;

/// <summary>Starts the events of one function from all of its lanes on a node. Thread-safe.</summary>
/// <remarks>
/// Loops (drains) on the <see cref="ILaneDispatcher"/> take events until none can start. A drain that
/// takes an event starts further drains, so their number grows only as fast as threads are available.
/// </remarks>
internal sealed class FunctionQueue : ILimitWaiter
{
    /// <summary>Number of polls for an event whose commit is being written, about 0.1 ms in total.</summary>
    private const int PollsMax = 100;

    /// <summary>Idle time after which the worker threads are assumed to be asleep.</summary>
    private static readonly TimeSpan IdleThreshold = TimeSpan.FromMilliseconds(0.5);

    /// <summary>Runs of one key that wait for a connection before its further events stay queued.</summary>
    private const int ConnectionWaitsPerKey = 8;

    private readonly EventParts _parts;

    // Runs that have got their permit and wait for a drain.
    private readonly Queue<EventRun> _granted = new();

    // Lanes that still had ready events when a run ended, and whose completions may not be stored yet.
    private readonly HashSet<FunctionLane> _unflushed = [];

    // A reference to the function would keep a removed app in memory.
    private ulong _catalogVersion;
    private ImmutableArray<LimitUse> _limits = [];
    private int _concurrency = FunctionLimits.ConcurrencyDefault;
    private Dictionary<string, (int Count, IFunctionThreads? Threads)>? _connectionWaits;
    private FlowWait? _wait;
    private int _freeDrains;
    private int _remoteRuns;
    private int _nodes = 1;
    private bool _hadRoomForKeys = true;
    private long _idleSince;
    private volatile bool _isPolling;

    public FunctionQueue(FunctionAddress address, EventParts parts)
    {
        (Address, _parts, Schedule) = (address, parts, new FairSchedule(this));
        (GuestDrains, ScheduledDrains) = (new(this), new(this));
    }

    public FunctionAddress Address { get; }

    /// <summary>Protects the queue and all of its lanes.</summary>
    public Lock Lock { get; } = new();

    public FairSchedule Schedule { get; }

    public DrainGroup GuestDrains { get; }

    public DrainGroup ScheduledDrains { get; }

    public List<FunctionLane> Lanes { get; } = [];

    /// <summary>Number of running invocations.</summary>
    public int Running { get; private set; }

    /// <summary>The part of <see cref="FairSchedule.SharedCount"/> that a pause has left.</summary>
    public long PausedBacklog { get; private set; }

    public bool HasLimits => !_limits.IsEmpty;

    /// <summary>Whether several events wait only because all slots of this node are taken.</summary>
    public bool IsSaturated =>
        !HasLimits && Running - _remoteRuns >= _concurrency && Schedule.ReadyCount > 1;

    public bool IsPaused => _parts.Rules.IsPaused(Address);

    private bool IsHeld => _parts.Switch.IsHeld || !_parts.Rules.IsLoaded || IsPaused;

    public bool IsKeyPaused(string? key) => key is not null && _parts.Rules.IsPaused(Address, key);

    /// <summary>Returns the pause or limit that holds back a key, or null. Requires the lock.</summary>
    public FlowWait? WaitOf(string? key) =>
        _parts.Switch.IsPaused || IsPaused ? new(WaitReason.Paused)
        : IsKeyPaused(key) ? new(WaitReason.Paused, IsForKey: true)
        : IsHeld ? new(WaitReason.Partition)
        : Schedule.Find(key)?.Wait ?? _wait;

    /// <summary>Wakes a thread while the commit of an event is being written, if the queue is idle.</summary>
    public void ExpectEvent(FunctionLane lane)
    {
        if (Running + _freeDrains > 0)
        {
            return;
        }

        lock (Lock)
        {
            if (
                Running + _freeDrains > 0
                || _parts.Tasks.Elapsed(_idleSince) < IdleThreshold
                || IsHeld
                || _wait is not null
                || !lane.IsOpen
            )
            {
                return;
            }

            AddDrain();
            _isPolling = true;
        }

        StartDrain();
    }

    /// <summary>Returns whether the caller must call <see cref="StartDrain"/>. Requires the lock.</summary>
    public bool NeedsDrain()
    {
        _isPolling = false;
        var free = _freeDrains - _granted.Count;
        if (free > Running / 4 || free >= Schedule.ReadyCount || FindNext(free) is null)
        {
            return false;
        }

        AddDrain();
        return true;
    }

    public void StartDrain() => _parts.Switch.Start(this);

    /// <summary>Takes the next run for a drain. If there is none, the drain must end.</summary>
    public bool TryTake(out EventRun run)
    {
        var spin = default(SpinWait);
        for (var i = 0; i < PollsMax && _isPolling; i++)
        {
            spin.SpinOnce(sleep1Threshold: -1);
        }

        var (drains, read) = (0, false);
        FunctionLane[]? unflushed = null;
        lock (Lock)
        {
            _isPolling = false;
            _freeDrains--;
            if (_granted.TryDequeue(out run) || TrySelect(out run))
            {
                read = run.Lane.Reader.TryBegin();
                drains =
                    !NeedsDrain() ? 0
                    : NeedsDrain() ? 2
                    : 1;
            }
            else
            {
                _idleSince = _parts.Tasks.Timestamp;
                unflushed = [.. _unflushed];
                _unflushed.Clear();
            }
        }

        if (unflushed is not null)
        {
            Array.ForEach(unflushed, lane => lane.Inbox.OnLaneEmpty());
            _parts.Activity?.Exit();
            return false;
        }

        while (drains-- > 0)
        {
            StartDrain();
        }

        if (read)
        {
            run.Lane.Reader.Start();
        }

        return true;
    }

    /// <summary>Frees the slot of a run. The drain must then call <see cref="TryTake"/> again.</summary>
    public void End(in EventRun run, TimeSpan elapsed)
    {
        var lane = run.Lane;
        _parts.Activity?.Progress();
        bool isEmpty;
        lock (Lock)
        {
            Running--;
            lane.Running--;
            _freeDrains++;
            Schedule.End(run.Share.Account, run.Charge, elapsed, run.Weight);
            isEmpty = lane.Events.AvailableCount == 0;
            if (!isEmpty)
            {
                _unflushed.Add(lane);
            }
        }

        if (isEmpty)
        {
            lane.Inbox.OnLaneEmpty();
        }
        else if (Lanes.Count > 1)
        {
            lane.Inbox.FlushSoon();
        }
    }

    /// <summary>
    /// Checks the waiting events again, after a change of the rules or of the deployed apps.
    /// </summary>
    public void Reconsider()
    {
        lock (Lock)
        {
            _wait = null;
            Schedule.ClearWaits();
            if (!NeedsDrain())
            {
                return;
            }
        }

        StartDrain();
    }

    /// <summary>Frees this node's slot of a run that another node executes.</summary>
    /// <param name="nodes">Number of nodes that may run the function.</param>
    public void BeginRemoteRun(int nodes)
    {
        lock (Lock)
        {
            // A run with a permit must not wait in another node's queue.
            _nodes = HasLimits ? 1 : Math.Max(1, nodes);
            _remoteRuns++;
            if (!NeedsDrain())
            {
                return;
            }
        }

        StartDrain();
    }

    public void EndRemoteRun()
    {
        using var locked = Lock.EnterScope();
        _remoteRuns--;
    }

    /// <summary>Resumes the reads that the keys of other lanes have stopped. Requires the lock.</summary>
    public void SetRoomForKeys(bool hasRoom)
    {
        if (hasRoom && !_hadRoomForKeys)
        {
            foreach (var lane in Lanes.Where(lane => lane.Reader.TryBegin()))
            {
                lane.Reader.Start();
            }
        }

        _hadRoomForKeys = hasRoom;
    }

    /// <summary>Counts the start (1) or end (-1) of a wait for a connection.</summary>
    /// <remarks>The waits of a key hold back only its own events, and count once for the function.</remarks>
    public void CountConnectionWait(string key, int change, IFunctionThreads? threads)
    {
        lock (Lock)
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
                || Schedule.Find(key) is not { Wait.Reason: WaitReason.Concurrency } account
            )
            {
                return;
            }

            Schedule.SetWait(account, null);
            if (!NeedsDrain())
            {
                return;
            }
        }

        StartDrain();
    }

    public void Wake() => Wake(null);

    /// <summary>Takes a permit that a limit offers to a key, or with null to the whole function.</summary>
    public void Wake(KeyAccount? account)
    {
        lock (Lock)
        {
            if (account is null)
            {
                _wait = null;
            }
            else
            {
                Schedule.SetWait(account, null);
            }

            if (!TrySelect(out var run))
            {
                return;
            }

            _granted.Enqueue(run);
            AddDrain();
        }

        StartDrain();
    }

    private void AddDrain()
    {
        _freeDrains++;
        _parts.Activity?.Enter();
    }

    private bool TrySelect(out EventRun run)
    {
        while (FindNext(reserved: 0) is { } share)
        {
            var account = share.Account;
            LimitPermit? permit = null;
            if (
                HasLimits
                && !share.First.IsConsumed
                && !_parts.Limiter.TryAcquire(
                    _limits,
                    account.Key,
                    this,
                    account,
                    out permit,
                    out var wait
                )
            )
            {
                if (wait.IsForKey)
                {
                    Schedule.SetWait(account, wait);
                }
                else
                {
                    _wait = wait;
                }

                continue;
            }

            var pending = share.Lane.Take(share, permit, out var batch);
            var weight = account.Key is { } key ? _parts.Rules.WeightOf(Address, key) : 1;
            run = new EventRun(
                share,
                pending,
                batch,
                permit,
                weight,
                Schedule.Begin(share, weight)
            );
            Running++;
            share.Lane.Running++;
            return true;
        }

        run = default;
        return false;
    }

    /// <summary>
    /// Returns the next share if a slot is free, and sets aside the shares that cannot start.
    /// </summary>
    private LaneShare? FindNext(int reserved)
    {
        if (_parts.Catalog.Current is var catalog && catalog.Version != _catalogVersion)
        {
            _catalogVersion = catalog.Version;
            if (catalog.TryFind(Address.App, Address.Function, out var function))
            {
                (_concurrency, _limits) = (function.Gate.Concurrency, function.Manifest.LimitedBy);
            }
            else
            {
                (_concurrency, _limits) = (FunctionLimits.ConcurrencyDefault, []);
            }
        }

        PausedBacklog =
            IsPaused ? long.MaxValue
            : PausedBacklog > 0 ? Math.Min(PausedBacklog, Schedule.SharedCount)
            : 0;
        if (_wait is not null || IsHeld)
        {
            return null;
        }

        while (Schedule.First is { } share)
        {
            if (IsKeyPaused(share.Account.Key))
            {
                Schedule.SetWait(share.Account, new(WaitReason.Paused, IsForKey: true));
            }
            else if (
                share.Account.Key is { } key
                && _connectionWaits?.GetValueOrDefault(key).Count >= ConnectionWaitsPerKey
            )
            {
                Schedule.SetWait(share.Account, new(WaitReason.Concurrency, IsForKey: true));
            }
            else if (share.Lane.KeepsEligible(share))
            {
                var elsewhere = Math.Min(_remoteRuns, (_nodes - 1L) * _concurrency);
                return Running + reserved - elsewhere < _concurrency ? share : null;
            }
        }

        return null;
    }
}
