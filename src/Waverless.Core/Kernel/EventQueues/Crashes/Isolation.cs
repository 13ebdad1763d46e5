using Waverless.Concurrency;

namespace Waverless.Events;

/// <summary>
/// Runs the events that may have ended a process one at a time, and holds back all other events of the node.
/// Thread-safe.
/// </summary>
/// <remarks>
/// Each turn is limited, because a suspect can take hours, or wait for another event. Once a limit has
/// elapsed, the other events continue, and the remaining suspects still start one at a time.
/// </remarks>
internal sealed class Isolation(BackgroundTasks tasks, FunctionQueues queues, Func<Task> flush)
{
    /// <summary>Time in which the suspects of an opened partition arrive, and the log is written.</summary>
    private static readonly TimeSpan ArrivalDelay = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private readonly List<IsolationTurn> _turns = [];
    private TaskCompletionSource? _hold;
    private bool _isLooping;
    private bool _expectsSuspects;

    // Runs that wait in this class, and runs for other nodes. The queues count only the former.
    private int _waiting;
    private int _guests;

    /// <summary>Whether events must call <see cref="WaitAsync"/> before they run.</summary>
    public bool IsHolding => Volatile.Read(ref _hold) is not null;

    /// <summary>Whether this process has found a culprit, which explains the earlier deaths.</summary>
    public bool HasFoundCulprit { get; set; }

    /// <summary>Holds back other events until the suspects of an opened partition have arrived.</summary>
    public void Expect()
    {
        using var locked = _lock.EnterScope();
        _expectsSuspects = true;
        Hold();
    }

    /// <summary>Waits while suspects run alone. Returns false if the event must not start.</summary>
    public async ValueTask<bool> WaitAsync(OwnedPartition partition)
    {
        while (TryBeginWait() is { } hold)
        {
            var isOpen = await WaitWhileOpenAsync(hold, partition);
            Interlocked.Decrement(ref _waiting);
            if (!isOpen)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Waits for the turn of a suspect. Returns false if the event must not start.</summary>
    /// <remarks>The caller must end the turn in both cases.</remarks>
    public async ValueTask<bool> EnterAsync(IsolationTurn turn, OwnedPartition partition)
    {
        lock (_lock)
        {
            Interlocked.Increment(ref _waiting);
            Add(turn);
        }

        var isOpen = await WaitWhileOpenAsync(turn.Began, partition);
        Interlocked.Decrement(ref _waiting);
        return isOpen;
    }

    /// <summary>Counts a run for another node. Returns false if the run must not start now.</summary>
    /// <param name="turn">
    /// Null unless the event is a suspect. A suspect never waits behind another one, because the other node
    /// would blame the suspect for the end of this process.
    /// </param>
    public bool TryAddGuest(IsolationTurn? turn)
    {
        using var locked = _lock.EnterScope();
        if (turn is null ? IsHolding : _isLooping || IsHolding)
        {
            StartLoop();
            return false;
        }

        if (turn is null)
        {
            _guests++;
        }
        else
        {
            Add(turn);
        }

        return true;
    }

    /// <summary>Ends a run of <see cref="TryAddGuest"/>.</summary>
    public void RemoveGuest(IsolationTurn? turn)
    {
        using var locked = _lock.EnterScope();
        _guests -= turn is null ? 1 : 0;
        turn?.End();
    }

    /// <summary>A combinator would continue a signal outside the node's scheduler.</summary>
    private static async Task OnSchedulerAsync(Task signal) => await signal;

    private void Add(IsolationTurn turn)
    {
        _turns.Add(turn);
        if (!_isLooping)
        {
            Hold();
        }

        StartLoop();
    }

    private void Hold() => _hold ??= new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void EndHold()
    {
        _hold?.SetResult();
        _hold = null;
    }

    private void StartLoop()
    {
        if (!_isLooping)
        {
            _isLooping = true;
            tasks.Start(RunTurnsAsync);
        }
    }

    private Task? TryBeginWait()
    {
        using var locked = _lock.EnterScope();
        if (_hold is not null)
        {
            Interlocked.Increment(ref _waiting);
            StartLoop();
        }

        return _hold?.Task;
    }

    /// <summary>A stop or a move must not wait for a turn.</summary>
    private async ValueTask<bool> WaitWhileOpenAsync(Task signal, OwnedPartition partition)
    {
        var signalled = OnSchedulerAsync(signal);
        while (partition is { IsStopped: false, IsHeld: false })
        {
            if (await signalled.EndsWithinAsync(10 * PollInterval, tasks.Delays))
            {
                return partition is { IsStopped: false, IsHeld: false };
            }
        }

        return false;
    }

    private async Task RunTurnsAsync()
    {
        do
        {
            if (TakeExpectation())
            {
                await tasks.DelayAsync(ArrivalDelay);
            }
        } while (await RunNextAsync());
    }

    private bool TakeExpectation()
    {
        using var locked = _lock.EnterScope();
        var expects = _expectsSuspects;
        _expectsSuspects = false;
        return expects;
    }

    /// <summary>Gives the most likely culprit its turn. Returns false if no suspect is left.</summary>
    private async Task<bool> RunNextAsync()
    {
        IsolationTurn turn;
        lock (_lock)
        {
            _turns.RemoveAll(one => one.Ended.IsCompleted);
            if (_turns.Count == 0)
            {
                _isLooping = _expectsSuspects;
                if (!_isLooping)
                {
                    EndHold();
                }

                return _isLooping;
            }

            turn = _turns.MinBy(one => one.Rank)!;
            _turns.Remove(turn);
        }

        var isAlone = IsHolding && await WaitForOthersAsync(turn);
        if (!isAlone)
        {
            StopHolding();
        }

        turn.Begin(isAlone);
        var limit = isAlone ? turn.Limit : Suspicion.FirstTurn;
        if (!await WithinAsync(turn.Ended, limit))
        {
            await turn.Expire();
            StopHolding();
        }

        return true;
    }

    private async Task<bool> WaitForOthersAsync(IsolationTurn turn)
    {
        var poll = new Poll(tasks.Delays, PollInterval) { Timeout = turn.Limit };
        await poll.UntilAsync(() => tasks.IsStopping || turn.Ended.IsCompleted || IsEmpty());

        // Events that have ended must not run again if the suspect ends the process.
        await flush();
        return IsEmpty();
    }

    private async Task<bool> WithinAsync(Task ended, TimeSpan limit)
    {
        var since = tasks.Delays.GetTimestamp();
        ended = OnSchedulerAsync(ended);
        while (!tasks.IsStopping && tasks.Delays.GetElapsedTime(since) < limit)
        {
            if (await ended.EndsWithinAsync(ArrivalDelay, tasks.Delays))
            {
                return true;
            }
        }

        return false;
    }

    private bool IsEmpty() =>
        queues.QueuesOf(null).Sum(queue => queue.LocalRunning) + Volatile.Read(ref _guests)
        <= Volatile.Read(ref _waiting);

    private void StopHolding()
    {
        using var locked = _lock.EnterScope();
        EndHold();
    }
}

/// <summary>The place of one suspect in the <see cref="Isolation"/>.</summary>
/// <param name="rank">See <see cref="Suspicion.Rank"/>.</param>
/// <param name="limit">Returns the <see cref="Limit"/>. Called once, when the suspect is next.</param>
internal sealed class IsolationTurn((int, bool, int) rank, Func<TimeSpan> limit)
{
    private readonly Lazy<TimeSpan> _limit = new(limit);
    private readonly TaskCompletionSource<bool> _began = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource _ended = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    /// <summary>Longest wait for other events to end, and longest run alone.</summary>
    public TimeSpan Limit => _limit.Value;

    public (int, bool, int) Rank => rank;

    /// <summary>Completes when the suspect may run, with whether no other event is running.</summary>
    public Task<bool> Began => _began.Task;

    public Task Ended => _ended.Task;

    /// <summary>Called if the run outlasts its turn, before other events start.</summary>
    public Func<Task> Expire { get; set; } = static () => Task.CompletedTask;

    /// <summary>Creates the turn of another node's suspect, which precedes all others.</summary>
    public static IsolationTurn OfGuest(long limitMs) =>
        new(
            (int.MinValue, false, 0),
            () => TimeSpan.FromMilliseconds(Math.Min(limitMs, int.MaxValue))
        );

    public void Begin(bool isAlone) => _began.SetResult(isAlone);

    public void End() => _ended.TrySetResult();
}
