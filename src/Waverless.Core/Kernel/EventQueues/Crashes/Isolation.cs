using Waverless.Concurrency;

namespace Waverless.Events;

/// <summary>
/// Runs the events that may have ended a process one at a time, and holds back all other events of the node.
/// Thread-safe.
/// </summary>
/// <remarks>
/// Each turn is limited, because a suspect can take hours, or wait for another event. Once a limit has
/// elapsed, the other events continue, and the remaining suspects still start in turns. Many suspects share
/// their turns. If the process ends in such a turn, its suspects come first after the restart.
/// </remarks>
internal sealed class Isolation(BackgroundTasks tasks, FunctionQueues queues, Func<Task> flush)
{
    /// <summary>Number of turns among which many suspects of one rank are divided.</summary>
    public const int TurnsPerRank = 16;

    /// <summary>Time in which the suspects of an opened partition arrive, and the log is written.</summary>
    private static readonly TimeSpan ArrivalDelay = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan StopCheckInterval = TimeSpan.FromMilliseconds(500);

    private static readonly Backoff PollDelays = new(
        TimeSpan.FromMilliseconds(1),
        TimeSpan.FromMilliseconds(50)
    );

    private readonly Lock _lock = new();
    private readonly List<IsolationTurn> _turns = [];

    // This node's suspects that have outlasted their turn. Only the loop uses the list.
    private readonly List<IsolationTurn> _expired = [];
    private TaskCompletionSource? _hold;
    private int _groupSize = 1;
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

    private static async Task AllEndedAsync(List<IsolationTurn> group)
    {
        foreach (var turn in group)
        {
            await turn.Ended;
        }
    }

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
            if (await signalled.EndsWithinAsync(StopCheckInterval, tasks.Delays))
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

    /// <summary>Gives the most likely culprits their turn. Returns false if no suspect is left.</summary>
    private async Task<bool> RunNextAsync()
    {
        if (TakeGroup(out var isLooping) is not [var first, ..] group)
        {
            return isLooping;
        }

        var ended = AllEndedAsync(group);
        var isHeld = IsHolding && await WaitForOthersAsync(ended, first);
        if (!isHeld)
        {
            StopHolding();
        }

        group.ForEach(turn => turn.Begin(isAlone: isHeld && group.Count == 1));
        if (!await WithinAsync(ended, isHeld ? first.Limit : Suspicion.FirstTurn))
        {
            _expired.AddRange(group.Where(turn => !turn.IsGuest));
            foreach (var expired in group.ConvertAll(turn => turn.Expire()))
            {
                await expired;
            }

            StopHolding();
        }

        return true;
    }

    /// <summary>Takes suspects of the same rank. Ends the isolation if none is left or expected.</summary>
    private List<IsolationTurn> TakeGroup(out bool isLooping)
    {
        using var locked = _lock.EnterScope();
        _turns.RemoveAll(turn => turn.Ended.IsCompleted);
        isLooping = _isLooping = _turns.Count > 0 || _expectsSuspects;
        if (!isLooping)
        {
            _groupSize = 1;
            EndHold();
        }

        if (_turns.Count == 0)
        {
            return [];
        }

        var ordered = _turns.OrderBy(turn => turn.Rank).ToList();
        var (deathsAlone, diedInTurn, _) = ordered[0].Rank;
        var equals = ordered.FindAll(turn =>
            turn.Rank is var (alone, inTurn, _) && alone == deathsAlone && inTurn == diedInTurn
        );
        _groupSize = Math.Max(_groupSize, (equals.Count + TurnsPerRank - 1) / TurnsPerRank);
        var group = equals.Take(_groupSize).ToList();
        _turns.RemoveAll(group.ToHashSet().Contains);
        return group;
    }

    private async Task<bool> WaitForOthersAsync(Task ended, IsolationTurn next)
    {
        var poll = new Poll(tasks.Delays, PollDelays) { Timeout = next.Limit };
        await poll.UntilAsync(() => tasks.IsStopping || ended.IsCompleted || IsEmptyFor(next));

        // Events that have ended must not run again if the suspect ends the process.
        await flush();
        return IsEmptyFor(next);
    }

    private async Task<bool> WithinAsync(Task ended, TimeSpan limit)
    {
        var since = tasks.Delays.GetTimestamp();
        while (!tasks.IsStopping && tasks.Delays.GetElapsedTime(since) < limit)
        {
            if (await ended.EndsWithinAsync(StopCheckInterval, tasks.Delays))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Ignores a suspect that never ends, which would shield a later culprit.</summary>
    private bool IsEmptyFor(IsolationTurn next)
    {
        _expired.RemoveAll(turn => turn.Ended.IsCompleted);
        var ignored = next.HasDiedInTurn ? _expired.Count : 0;
        var running = queues.QueuesOf(null).Sum(queue => queue.LocalRunning);
        return running + Volatile.Read(ref _guests) <= Volatile.Read(ref _waiting) + ignored;
    }

    private void StopHolding()
    {
        using var locked = _lock.EnterScope();
        EndHold();
    }
}
