using Waverless.Flow;
using Waverless.Invocations;

namespace Waverless.Workflows;

/// <summary>
/// The running attempts of a turn's steps. Only <see cref="OnEnded"/> and <see cref="OnMessage"/> may be
/// called from other threads.
/// </summary>
internal sealed class RunningSteps
{
    private readonly Queue<StepEnd> _ended = new();

    // The attempts that are running, by the number of their step.
    private readonly SortedDictionary<long, StepAttempt> _running = [];
    private TaskCompletionSource? _signal;
    private volatile bool _hasMessages = true;

    public int Count => _running.Count;

    public IEnumerable<long> Numbers => _running.Keys;

    /// <summary>Whether a step that was started without waiting holds a database connection.</summary>
    public bool HoldsConnection { get; set; }

    public void Add(long step, StepAttempt attempt) => _running.Add(step, attempt);

    public bool Contains(long step) => _running.ContainsKey(step);

    /// <summary>Cancels the token of a step whose outcome still counts.</summary>
    public void Cancel(long step)
    {
        if (_running.TryGetValue(step, out var attempt) && !attempt.IsAbandoned)
        {
            (HoldsConnection, attempt.IsAbandoned) = (false, true);
            attempt.Cancel();
        }
    }

    /// <summary>Cancels all attempts, and optionally stops waiting for them.</summary>
    public void CancelAll(bool abandons)
    {
        foreach (var (step, attempt) in _running.ToArray())
        {
            if (abandons)
            {
                Abandon(step);
            }
            else
            {
                attempt.Cancel();
            }
        }
    }

    /// <summary>Cancels a step whose outcome is no longer needed, and stops waiting for it.</summary>
    public void Abandon(long step)
    {
        Cancel(step);
        if (_running.Remove(step, out var attempt))
        {
            attempt.Dispose();
            _ = ReleaseLaterAsync(attempt.Ended!);
        }
    }

    public void OnEnded(StepEnd end)
    {
        lock (_ended)
        {
            _ended.Enqueue(end);
        }

        Signal();
    }

    public Task OnMessage()
    {
        _hasMessages = true;
        Signal();
        return Task.CompletedTask;
    }

    /// <summary>Returns whether a message may have arrived since the last call.</summary>
    public bool TakeMessageSignal() => Interlocked.Exchange(ref _hasMessages, false);

    /// <summary>
    /// Dequeues the outcome of a step that was not abandoned. Returns null if there is none.
    /// </summary>
    public StepEnd? TakeEnd()
    {
        lock (_ended)
        {
            while (_ended.TryDequeue(out var end))
            {
                if (_running.Remove(end.Outcome.Step, out var attempt))
                {
                    HoldsConnection = false;
                    attempt.Dispose();
                    return end;
                }
            }

            return null;
        }
    }

    /// <summary>Waits until a step has ended, or optionally until a message has arrived.</summary>
    public Task WaitAsync(bool orForMessage)
    {
        lock (_ended)
        {
            return _ended.Count > 0 || (orForMessage && _hasMessages)
                ? Task.CompletedTask
                : (_signal = new()).Task;
        }
    }

    private void Signal()
    {
        TaskCompletionSource? signal;
        lock (_ended)
        {
            (signal, _signal) = (_signal, null);
        }

        signal?.SetResult();
    }

    // Rolls back the transaction of an abandoned step.
    private static async Task ReleaseLaterAsync(Task<StepEnd> ended) =>
        await (await ended).DiscardAsync(InvocationStatus.Cancelled);
}

/// <summary>A running attempt of a step.</summary>
internal sealed class StepAttempt : IDisposable
{
    // Has neither a timer nor a link, and is not disposed, because an abandoned step still uses it.
    private readonly CancellationTokenSource _source = new();
    private readonly CancellationTokenRegistration _link;

    public StepAttempt(CancellationToken interrupt) => _link = interrupt.Register(Cancel);

    public CancellationToken Token => _source.Token;

    public Task<StepEnd>? Ended { get; set; }

    public bool IsAbandoned { get; set; }

    /// <summary>Whether another step can hold database locks that only the turn releases.</summary>
    public bool MayWaitForTurn { get; init; }

    /// <summary>Null if the host has no middleware.</summary>
    public StepMiddleware? Middleware { get; set; }

    /// <summary>Null if the step has no named limits.</summary>
    public LimitPermit? Permit { get; init; }

    public void Cancel()
    {
        try
        {
            _source.Cancel();
        }
        catch (AggregateException)
        {
            // A callback of the step has thrown. The step's own outcome still counts.
        }
    }

    public void Dispose() => _link.Unregister();
}

/// <summary>The outcome of one attempt to run a step.</summary>
/// <param name="Name">Name of the step.</param>
/// <param name="Outcome">Result or error of the attempt.</param>
/// <param name="Writes">
/// Service scope whose database transaction must be committed with the result. Null if there is
/// none.
/// </param>
/// <param name="Thrown">Exception of the attempt. Null if there is none.</param>
internal sealed record StepEnd(
    string Name,
    HistoryItem Outcome,
    StepScope? Writes,
    Exception? Thrown
)
{
    /// <summary>Middleware that waits for the commit of the result. Null if there is none.</summary>
    public StepMiddleware? Middleware { get; init; }

    /// <summary>Ends an attempt whose result this turn does not commit.</summary>
    public async ValueTask DiscardAsync(InvocationStatus status)
    {
        await (Writes?.ReleaseAsync() ?? default);
        await (Middleware?.ReportAsync(new(status)) ?? default);
    }
}
