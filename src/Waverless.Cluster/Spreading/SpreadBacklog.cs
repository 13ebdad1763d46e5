using Waverless.Apps;
using Waverless.Cluster.Calls;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Events;
using Waverless.Nodes;

namespace Waverless.Cluster.Spreading;

/// <summary>Hands the waiting events of one function to the nodes that have room. Thread-safe.</summary>
/// <remarks>
/// Load reports are too old to decide this, so they only select the nodes to ask. A node reports its room
/// when it is asked, and with the outcome of each event. The number of requests does not depend on the size
/// of the cluster: it starts at one, and doubles only while all asked nodes have room.
/// </remarks>
internal sealed class SpreadBacklog(
    FunctionQueue queue,
    NodeServices node,
    NodePicker picker,
    EventPlacer placer,
    PeerClient peers
)
{
    /// <summary>Time without a finished event after which a function counts as long.</summary>
    public static readonly TimeSpan LongRunDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>Time after a refusal until a node that has reported no load is asked.</summary>
    /// <remarks>Doubles with each further refusal, because the reports are then out of date.</remarks>
    public static readonly TimeSpan IdleProbeDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>The same for other nodes, whose reported events may be paused.</summary>
    public static readonly TimeSpan BusyProbeDelay = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan PaceInterval = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly SortedDictionary<uint, Worker> _workers = [];
    private long _paceSince = node.Tasks.Timestamp;
    private long _paceDrained = queue.Drained;
    private bool _isSaturated;
    private bool _isSpreading;
    private bool _hasEnded;
    private int _probesMax = 1;
    private int _lastAsked = (int)(picker.Self.Value % int.MaxValue);
    private long? _refusedAt;
    private TimeSpan _idleDelay = IdleProbeDelay;

    /// <summary>Measures and spreads the backlog. Returns whether its events wait for processors.</summary>
    public bool Check()
    {
        lock (_lock)
        {
            if (FindFunction() is not { } function || queue.Peek() is null)
            {
                return false;
            }

            _isSaturated = !queue.HasSlot;

            // Other schedulers already place each event of a saturated queue.
            _isSpreading =
                (!_isSaturated || picker.IsAdaptive(function))
                && placer.CanSpread(function)
                && !function.Statistics.IsContended
                && IsWorth(function);
            queue.KeepsStartedEvents = _isSpreading || !_isSaturated;
            if (_isSpreading)
            {
                HandOut();
                Probe(function);
            }

            return !_isSaturated && function.Manifest.LimitedBy.IsEmpty;
        }
    }

    /// <summary>Returns false while events wait, or run on other nodes.</summary>
    public bool TryEnd()
    {
        lock (_lock)
        {
            if (_workers.Values.Any(worker => worker.Running > 0) || queue.Peek() is not null)
            {
                return false;
            }

            _isSpreading = false;
            queue.KeepsStartedEvents = false;
            _hasEnded = queue.TryEndBacklog();
            return _hasEnded;
        }
    }

    private DeployedFunction? FindFunction() =>
        node.Catalog.Current.TryFind(queue.Address.App, queue.Address.Function, out var function)
            ? function
            : null;

    private bool IsWorth(DeployedFunction function)
    {
        var elapsed = node.Tasks.Elapsed(_paceSince);
        var drained = queue.Drained - _paceDrained;

        // Run times include the waits for commits and processors. The pace of the queue does not.
        var processors = Math.Clamp(queue.LocalRunning, 1, Math.Max(1, node.Parts.Threads.Slots));
        var paceMs = processors * elapsed.TotalMilliseconds / (drained + 1);
        if (drained == 0 && elapsed >= LongRunDelay)
        {
            return SpreadRule.IsWorth(function, paceMs);
        }

        var runMs = Math.Min(paceMs, SpreadRule.MeasuredMs(function) ?? 0);
        if (drained > 0 && elapsed >= PaceInterval)
        {
            _paceSince = node.Tasks.Timestamp;
            _paceDrained += drained;
        }

        // A new interval is too short to show that the events are long.
        var isEarly = drained == 0 && _isSpreading;
        return isEarly || SpreadRule.IsWorth(function, runMs);
    }

    private void HandOut()
    {
        if (
            _hasEnded
            || !_isSpreading
            || node.Tasks.IsStopping
            || FindFunction() is not { } function
            || !placer.CanSpread(function)
            || picker.Allowed(function) is not { HasNodes: true, Cluster: var allowed }
        )
        {
            return;
        }

        while (queue.Peek() is var (home, pending, ready))
        {
            // The last events start sooner on the first free processor than in another node's queue.
            var ahead = ready >= allowed.Nodes.Length ? 1 : 0;
            var free = _workers.Values.Where(one =>
                one.Room > 0 && one.Running < one.Slots + ahead && allowed.IndexOf(one.Id) >= 0
            );
            var worker = free.MinBy(one => (double)one.Running / one.Slots);
            if (worker is not null && !picker.IsAdaptive(function))
            {
                var picked = placer.Pick(function, home, pending.Record, allowed).Node;
                worker = free.FirstOrDefault(one => one.Id == picked);
            }

            if (worker is null || !queue.TryHandOut(pending, out var run))
            {
                return;
            }

            worker.Room--;
            worker.Running++;
            var handout = new EventHandout(worker.Id, worker.IsSaturated);
            node.Tasks.Start(() => RunAsync(worker, run with { Handout = handout }));
        }
    }

    private async Task RunAsync(Worker worker, EventRun run)
    {
        try
        {
            await node.Execution.Dispatcher.HandOutAsync(run);
        }
        finally
        {
            lock (_lock)
            {
                worker.Running--;
                SetRoom(worker, run.Handout!.Room ?? (worker.Room + 1));
            }
        }
    }

    /// <summary>Asks further nodes for their room.</summary>
    private void Probe(DeployedFunction function)
    {
        var sinceRefusal = _refusedAt is { } at ? node.Tasks.Elapsed(at) : TimeSpan.MaxValue;
        if (
            sinceRefusal < _idleDelay
            || queue.Peek() is not var (_, _, ready)
            || picker.Allowed(function) is not { HasNodes: true, Cluster.Nodes: var allowed }
        )
        {
            return;
        }

        var others = allowed
            .Where(one =>
                one.Id != picker.Self && !one.IsSuspected && !_workers.ContainsKey(one.Id.Value)
            )
            .ToList();
        var idle = others.FindAll(one => one.Queued == 0 && one.Active < one.Slots);
        if (idle.Count == 0)
        {
            _idleDelay = IdleProbeDelay;
        }

        var candidates = idle.Count > 0 || sinceRefusal < BusyProbeDelay ? idle : others;
        var count = Math.Min(Math.Min(_probesMax, candidates.Count), ready);
        for (var index = 0; index < count; index++)
        {
            // Owners start at different nodes, and do not ask the same node twice in a row.
            _lastAsked = (_lastAsked + 1) % candidates.Count;
            var worker = new Worker(candidates[_lastAsked].Id, _isSaturated);
            _workers.Add(worker.Id.Value, worker);
            node.Tasks.Start(() => AskAsync(worker));
        }
    }

    private async Task AskAsync(Worker worker)
    {
        var request = new RoomRequest
        {
            App = queue.Address.App,
            Function = queue.Address.Function,
            IsSaturated = worker.IsSaturated,
        };
        var response = await peers.RequestAsync(
            worker.Id,
            ClusterMessages.EventRoom,
            request,
            RoomReply.Parser,
            peers.Deadlines.RequestTimeout,
            node.Stopping
        );
        lock (_lock)
        {
            // A node that does not answer gets no events.
            var reply = response.Reply ?? new();
            worker.Slots = reply.Slots;
            if (reply.Room > 0)
            {
                _probesMax++;
                _idleDelay = IdleProbeDelay;
            }
            else if (_refusedAt is not null)
            {
                _idleDelay = TimeSpan.FromTicks(
                    Math.Min(2 * _idleDelay.Ticks, BusyProbeDelay.Ticks)
                );
            }

            SetRoom(worker, reply.Room);
        }
    }

    private void SetRoom(Worker worker, int room)
    {
        // A node must be asked again when the reason for the backlog has changed.
        worker.Room = worker.IsSaturated == _isSaturated ? room : 0;
        if (room == 0)
        {
            _probesMax = 1;
            _refusedAt = node.Tasks.Timestamp;
        }

        if (worker is { Room: 0, Running: 0 })
        {
            _workers.Remove(worker.Id.Value);
        }

        HandOut();
    }

    /// <summary>A node that is being asked, has room, or runs events of this backlog.</summary>
    private sealed class Worker(NodeId id, bool isSaturated)
    {
        public NodeId Id => id;

        /// <inheritdoc cref="EventHandout.IsSaturated"/>
        public bool IsSaturated => isSaturated;

        public int Slots { get; set; }

        public int Room { get; set; }

        public int Running { get; set; }
    }
}
