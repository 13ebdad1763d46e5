namespace Waverless.Workflows;

/// <summary>One race. It needs no history item, because the code does the same in each replay.</summary>
internal sealed class ScopedRace(ScopedRun run)
{
    private readonly CancellationScope _outer = run.Scopes.Current;
    private readonly List<(CancellationScope Scope, Task Task)> _branches = [];
    private readonly TaskCompletionSource<int> _winner = new();
    private int _left;

    /// <inheritdoc cref="WorkflowContext.Race"/>
    public async Task<int> RunAsync(Func<Task>[] branches)
    {
        ArgumentNullException.ThrowIfNull(branches);
        ArgumentOutOfRangeException.ThrowIfZero(branches.Length);
        _left = branches.Length;
        foreach (var code in branches.TakeWhile(_ => _left > 0))
        {
            var (index, scope) = (_branches.Count, new CancellationScope(_outer));
            var task = run.Scopes.Start(scope, code);
            _branches.Add((scope, task));
            if (_left == 0)
            {
                // This branch has completed a task that an earlier branch awaited.
                run.Scopes.Cancel(scope);
            }

            if (!task.IsCompleted)
            {
                run.Scheduler.When(task, () => OnEnded(index));
            }
            else if (index > 0 && !_outer.IsCancelled)
            {
                // An earlier branch wins if its event has arrived.
                run.RunAfterEvents(() => OnEnded(index));
                break;
            }
            else
            {
                OnEnded(index);
            }
        }

        var winner = await TurnScheduler.ContinueInline(_winner.Task);
        await _branches[winner].Task;
        return winner;
    }

    private void OnEnded(int index)
    {
        var task = _branches[index].Task;
        var failure = task.Exception?.InnerExceptions.FirstOrDefault(one =>
            one is not OperationCanceledException
        );
        if (_left == 0)
        {
            if (failure is not null)
            {
                run.OnUnawaited(failure, isCancelled: true);
            }

            return;
        }

        // After an outer cancellation, running work can still win, so that the code can compensate it.
        if (_outer.IsCancelled && !task.IsCompletedSuccessfully && failure is null && --_left > 0)
        {
            return;
        }

        _left = 0;
        foreach (var (loser, _) in _branches.Where((_, other) => other != index))
        {
            run.Scopes.Cancel(loser);
        }

        TurnScheduler.Continue(() => _winner.SetResult(index));
    }
}
