using System.Buffers;
using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Waverless.Concurrency;
using Waverless.Messaging;

namespace Waverless.Cluster.Membership;

/// <summary>
/// Runs the membership protocol with the clock, scheduler and transport of a node, and publishes
/// the resulting views.
/// </summary>
internal sealed class SwimMembership : IMembership, IMembershipOutput, IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly SwimParts _parts;
    private readonly MembershipProtocol _protocol;
    private readonly MembershipMetrics _metrics;
    private readonly MembershipPosts _posts;
    private readonly ILogger _log;
    private readonly long _start;
    private readonly DateTimeOffset _startedAt;
    private readonly ITimer _timer;
    private readonly TaskCompletionSource _leaveAcked = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly List<(NodeAddress To, ushort Kind, byte[] Message)> _outgoing = [];
    private TaskCompletionSource _next = NewSignal();
    private MembershipView? _view;
    private ulong _epoch = 1;
    private TimeSpan _timerDue = TimeSpan.MaxValue;
    private bool _isNotifying;
    private bool _isStarted;
    private bool _isDisposed;

    public SwimMembership(SwimParts parts)
    {
        _parts = parts;
        _log = parts.Loggers.CreateLogger<SwimMembership>();
        _start = parts.Time.GetTimestamp();
        _startedAt = parts.Time.GetUtcNow();
        _posts = new MembershipPosts(parts.Transport, parts.Options.PostsMax, parts.Scheduler);
        _metrics = new MembershipMetrics(parts.Meters);
        _protocol = new MembershipProtocol(
            parts.Options,
            parts.Boot,
            parts.Profile,
            parts.Seeds,
            parts.Random,
            this
        );
        _timer = parts.Time.CreateTimer(
            static state => ((SwimMembership)state!).Wake(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        _metrics.Observe(this, _posts);
    }

    public event Action<MembershipView>? Changed;

    public Member Local
    {
        get
        {
            lock (_gate)
            {
                return View(_protocol.Self, TimeSpan.Zero);
            }
        }
    }

    public MembershipView Current => Volatile.Read(ref _view) ?? Build();

    public bool IsReplaced
    {
        get
        {
            lock (_gate)
            {
                return _protocol.IsReplaced;
            }
        }
    }

    /// <inheritdoc cref="MembershipProtocol.KnowsMembers"/>
    public bool KnowsMembers
    {
        get
        {
            lock (_gate)
            {
                return _protocol.KnowsMembers;
            }
        }
    }

    /// <summary>
    /// Health score of this node, from 0 to 8. At 0, the node receives responses in time. At 8, the
    /// node itself is probably slow.
    /// </summary>
    public int HealthScore
    {
        get
        {
            lock (_gate)
            {
                return _protocol.HealthScore;
            }
        }
    }

    private TimeSpan Now => _parts.Time.GetElapsedTime(_start);

    /// <summary>Starts the membership protocol. The transport must already be listening.</summary>
    public void Start() =>
        Run(now =>
        {
            _isStarted = true;
            _protocol.Start(now);
        });

    /// <summary>
    /// Replaces the list of seed nodes. This node contacts each seed that is missing from its
    /// membership view. Used when a cluster's nodes are registered in a database.
    /// </summary>
    public void SetSeeds(ImmutableArray<NodeAddress> seeds) => Run(_ => _protocol.Seeds = seeds);

    /// <summary>Handles a membership message.</summary>
    public ValueTask OnPostAsync(NodeId from, TransportMessage message)
    {
        if (message.Body.IsSingleSegment)
        {
            Receive(from, message.Kind, message.Body.FirstSpan);
        }
        else
        {
            Receive(from, message.Kind, message.Body.ToArray());
        }

        return default;
    }

    public Task NextChangeAsync(ulong after)
    {
        lock (_gate)
        {
            return _epoch > after ? Task.CompletedTask : _next.Task;
        }
    }

    public async Task<MembershipView> NextAsync(ulong after, CancellationToken ct)
    {
        while (Current is var view && view.Epoch <= after)
        {
            await NextChangeAsync(after).OrCancelledAsync(ct);
        }

        return Current;
    }

    public void Report(ReadOnlyMemory<byte> load)
    {
        if (load.Length > LoadReport.BytesMax)
        {
            throw new ArgumentException(
                $"A load report has {load.Length} bytes; at most {LoadReport.BytesMax} are allowed.",
                nameof(load)
            );
        }

        Run(_ => _protocol.Report(load));
    }

    public LoadReport? LoadOf(NodeId node)
    {
        lock (_gate)
        {
            if (node == _protocol.Self.Id)
            {
                return _protocol.Load;
            }

            var entry = _protocol.Find(node);
            return entry?.Load is { } load && load.Boot == entry.Record.Boot ? load : null;
        }
    }

    public void BeginLeave() =>
        Run(_ =>
        {
            if (!_protocol.Self.Profile.IsLeaving)
            {
                _protocol.Change(_protocol.Self.Profile with { IsLeaving = true });
            }
        });

    public async Task LeaveAsync(CancellationToken ct)
    {
        Run(now => _protocol.Leave(now));
        try
        {
            await _leaveAcked.Task.WithinAsync(_parts.Options.LeaveTimeout, _parts.Time, ct);
        }
        catch (TimeoutException)
        {
            MembershipLog.GoodbyeUnheard(_log, _parts.Options.LeaveTimeout);
        }
    }

    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _isDisposed = true;
        }

        _metrics.Dispose();
        return _timer.DisposeAsync();
    }

    void IMembershipOutput.Send(NodeAddress to, ushort kind, byte[] message) =>
        _outgoing.Add((to, kind, message));

    void IMembershipOutput.Changed(MemberRecord? before, MemberRecord after, string reason)
    {
        if (before is null || before.State != after.State || before.Boot != after.Boot)
        {
            MembershipLog.Changed(
                _log,
                after.Profile.Address,
                before?.State.ToString() ?? "unknown",
                after.State,
                after.Boot,
                after.Incarnation,
                reason
            );
            _metrics.Changed(after.State);
        }
        else if (before.Profile == after.Profile)
        {
            // Only the member's incarnation number has changed, so no new membership view is needed.
            return;
        }

        NoteChange();
    }

    void IMembershipOutput.Removed(MemberRecord member)
    {
        MembershipLog.Forgotten(_log, member.Profile.Address, member.State);
        NoteChange();
    }

    void IMembershipOutput.Refuted(MemberRecord member, TimeSpan after) => _metrics.Refuted(after);

    void IMembershipOutput.Probed(NodeId node, TimeSpan after, bool isDirect) =>
        _metrics.Probed(after, isDirect);

    void IMembershipOutput.SelfRefuted(MemberRecord accusation)
    {
        MembershipLog.Objected(_log, accusation.By, accusation.State, accusation.Incarnation);
        _metrics.SelfRefuted();
    }

    void IMembershipOutput.Replaced(MemberRecord by)
    {
        MembershipLog.Replaced(_log, by.Id, by.Profile.Address, by.Boot, _protocol.Self.Boot);
        NoteChange();
    }

    void IMembershipOutput.Malformed(NodeId from, string what)
    {
        MembershipLog.Malformed(_log, from, what);
        _metrics.Malformed();
    }

    private static TaskCompletionSource NewSignal() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void Receive(NodeId from, ushort kind, ReadOnlySpan<byte> bytes)
    {
        lock (_gate)
        {
            if (!_isStarted || _isDisposed)
            {
                return;
            }

            _protocol.Receive(Now, from, kind, bytes);
            Flush();
        }
    }

    private void Run(Action<TimeSpan> action)
    {
        lock (_gate)
        {
            if (!_isDisposed)
            {
                action(Now);
                Flush();
            }
        }
    }

    private void Wake() =>
        Task
            .Factory.StartNew(
                static state =>
                {
                    var self = (SwimMembership)state!;
                    self.Run(now =>
                    {
                        self._timerDue = TimeSpan.MaxValue;
                        self._protocol.Tick(now);
                    });
                },
                this,
                CancellationToken.None,
                TaskCreationOptions.DenyChildAttach,
                _parts.Scheduler
            )
            .LogFailure(_log, "membership");

    /// <summary>
    /// Sends the pending messages, and sets the timer for the next tick of the protocol.
    /// </summary>
    private void Flush()
    {
        foreach (var (to, kind, message) in _outgoing)
        {
            _metrics.Sent(message.Length);
            _posts.Post(to, kind, message);
        }

        _outgoing.Clear();
        if (_protocol.IsLeaveAcknowledged)
        {
            _leaveAcked.TrySetResult();
        }

        var due = _isStarted ? _protocol.Due : TimeSpan.MaxValue;
        if (due < _timerDue)
        {
            _timerDue = due;
            var wait = due - Now;
            _timer.Change(wait > TimeSpan.Zero ? wait : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        }
    }

    private void NoteChange()
    {
        _epoch++;
        Volatile.Write(ref _view, null);
        var next = _next;
        _next = NewSignal();
        next.TrySetResult();
        if (Changed is not null && !_isNotifying)
        {
            _isNotifying = true;
            Task.Factory.StartNew(
                    RaiseChanged,
                    CancellationToken.None,
                    TaskCreationOptions.DenyChildAttach,
                    _parts.Scheduler
                )
                .LogFailure(_log, "membership");
        }
    }

    private void RaiseChanged()
    {
        lock (_gate)
        {
            _isNotifying = false;
        }

        try
        {
            Changed?.Invoke(Current);
        }
        catch (Exception failure)
        {
            MembershipLog.ListenerFailed(_log, failure);
        }
    }

    private MembershipView Build()
    {
        lock (_gate)
        {
            if (_view is { } built)
            {
                return built;
            }

            var members = new List<Member>(_protocol.Others.Count + 1)
            {
                View(_protocol.Self, TimeSpan.Zero),
            };
            foreach (var entry in _protocol.Others)
            {
                members.Add(View(entry.Record, entry.Since));
            }

            members.Sort(static (one, other) => one.Id.Value.CompareTo(other.Id.Value));
            var view = new MembershipView(_epoch, [.. members]);
            Volatile.Write(ref _view, view);
            return view;
        }
    }

    private Member View(MemberRecord record, TimeSpan since) =>
        new(record.State, record.Boot, record.Incarnation, record.Profile, _startedAt + since);
}
