using Waverless.Concurrency;
using Waverless.Invocations;

namespace Waverless.Workflows;

/// <summary>
/// Ends a turn whose trial does not return, if a termination waits or the node stops. Thread-safe.
/// </summary>
/// <remarks>
/// A default result can make a loop endless. .NET cannot stop a thread safely, so the thread is left
/// behind. The turn is repeated as after a conflict, and then runs no code because of the termination.
/// </remarks>
internal sealed class TrialWatch(TurnContext turn)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _ended = new();
    private readonly WatchedRun? _threads = WatchedRun.Current;
    private ITimer? _timer;
    private int _depth;
    private bool _hasProgress;
    private bool _isAbandoned;

    /// <summary>Returns the watch of a turn. Null if there is none.</summary>
    public static TrialWatch? Of(TurnContext turn) =>
        ((InvocationHost)turn.Function.Host).Run.Find<TrialWatch>();

    public async ValueTask<T> RunAsync<T>(Func<ValueTask<T>> work)
    {
        ((InvocationHost)turn.Function.Host).Run.Attach(this);
        var result = default(T)!;
        _ = WorkAsync();
        try
        {
            await _ended.Task;
        }
        finally
        {
            _timer?.Dispose();
        }

        if (!_isAbandoned)
        {
            return result;
        }

        turn.Host.Reports.LogEndlessTrial(turn.Address, turn.LocalId);
        throw turn.Host.MarkConflicted();

        async Task WorkAsync()
        {
            // The invocation can end only if its own frames are not on the thread of the trial.
            await Task.Yield();
            try
            {
                result = await work();
            }
            catch (Exception failure)
            {
                _ = _isAbandoned || _ended.TrySetException(failure);
            }

            _ended.TrySetResult();
        }
    }

    /// <summary>Called before the code of a trial runs.</summary>
    public void Enter()
    {
        lock (_lock)
        {
            (_depth, _hasProgress) = (_depth + 1, true);
            _timer ??= StartTimer();
        }
    }

    /// <summary>Called after the code of a trial. Returns false if the turn must not continue.</summary>
    public bool TryExit()
    {
        lock (_lock)
        {
            _depth--;
            return !_isAbandoned;
        }
    }

    // A test host's clock stands still while code runs. In the invocation's execution context, the
    // callback would wait for the processor that the trial occupies.
    private ITimer StartTimer()
    {
        using var suppressed = ExecutionContext.SuppressFlow();
        return TimeProvider.System.CreateTimer(_ => Check(), null, CheckInterval, CheckInterval);
    }

    private void Check()
    {
        lock (_lock)
        {
            var isStuck = _depth > 0 && !_hasProgress && !_isAbandoned;
            _hasProgress = false;
            if (!isStuck || !(turn.IsTerminating || turn.StoppingToken.IsCancellationRequested))
            {
                return;
            }

            _isAbandoned = true;
            _threads?.Abandon();
            turn.Running.CancelAll(abandons: true);
        }

        _ended.TrySetResult();
    }
}
