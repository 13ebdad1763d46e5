namespace Waverless.Workflows;

/// <summary>
/// Runs parts of a workflow's code that can be cancelled separately. A branch needs no history item,
/// because the code does the same in each replay.
/// </summary>
internal sealed class Branches(TurnScheduler scheduler, CancellationToken workflowToken)
{
    /// <summary>Number of steps that cancelled branches can begin between two history items.</summary>
    private const int SkippedMax = WorkflowLimits.StepsMax;

    private readonly AsyncLocal<(CancellationToken Token, int Number)> _branch = new();
    private (int Position, int Count) _skipped;

    /// <summary>Token of the branch that the calling code belongs to.</summary>
    public CancellationToken Current => _branch.Value.Token;

    /// <summary>Index of the calling code's branch in <see cref="Tasks"/>.</summary>
    public int Number => _branch.Value.Number;

    /// <summary>The branches that have begun. With strict cancellation, the whole code is first.</summary>
    public List<Task?> Tasks { get; } = [];

    /// <summary>Number of skipped steps that have thrown.</summary>
    public int Thrown { get; private set; }

    /// <summary>Starts a branch, which loses when its token is cancelled.</summary>
    public T Start<T>(Func<T> branch, CancellationToken token)
        where T : Task
    {
        var number = Tasks.Count;
        Tasks.Add(null);
        var task = InBranch(branch, number, token);
        Tasks[number] = task;
        return task;
    }

    /// <inheritdoc cref="WorkflowContext.Race"/>
    public async Task<int> Race(params Func<Task>[] branches)
    {
        ArgumentNullException.ThrowIfNull(branches);
        ArgumentOutOfRangeException.ThrowIfZero(branches.Length);
        var (sources, tasks) = (new List<CancellationTokenSource>(), new List<Task>());
        var winner = -1;
        try
        {
            foreach (
                var branch in branches.TakeWhile(_ => tasks is not [.., { IsCompleted: true }])
            )
            {
                sources.Add(CancellationTokenSource.CreateLinkedTokenSource(Current));
                tasks.Add(Start(branch, sources[^1].Token));
            }

            winner = tasks.IndexOf(await TurnScheduler.ContinueInline(FirstOf(tasks)));
        }
        finally
        {
            foreach (var loser in sources.Where((_, index) => index != winner))
            {
                loser.Cancel();
            }
        }

        await tasks[winner];
        return winner;
    }

    /// <summary>Begins a wait that also ends when a token is cancelled.</summary>
    public T Cancellable<T>(Func<T> begin, CancellationToken ct)
    {
        return !ct.CanBeCanceled || ct == workflowToken ? begin()
            : !Current.CanBeCanceled ? InBranch(begin, Number, ct)
            : InBranch(
                begin,
                Number,
                CancellationTokenSource.CreateLinkedTokenSource(Current, ct).Token
            );
    }

    /// <summary>Returns a cancelled step for a branch that has lost or was cancelled.</summary>
    public OpenStep Skip(HistoryKind kind, int position, CancellationToken token)
    {
        // A loop that catches every exception would never end, so its step finally stays pending.
        var skipped = OpenStep.Unrecorded(kind);
        _skipped = (position, _skipped.Position == position ? _skipped.Count + 1 : 1);
        if (_skipped.Count <= SkippedMax)
        {
            // A separate continuation, so that only code that awaits the step receives its exception.
            scheduler.Post(
                _ =>
                {
                    Thrown++;
                    TurnScheduler.Continue(() => skipped.Cancel(token));
                },
                null
            );
        }

        return skipped;
    }

    /// <summary>Starts code whose steps, also its later ones, end when a token is cancelled.</summary>
    private T InBranch<T>(Func<T> start, int number, CancellationToken token)
    {
        scheduler.EnsureCurrent();
        var outer = _branch.Value;
        _branch.Value = (token, number);
        try
        {
            return start();
        }
        finally
        {
            _branch.Value = outer;
        }
    }

    /// <summary>Like <c>Task.WhenAny</c>, but resumes the caller as the end of a step does.</summary>
    /// <remarks>
    /// An asynchronous method ends inside the workflow's synchronization context. From there,
    /// <c>ConfigureAwait(false)</c> would continue on the thread pool.
    /// </remarks>
    private static Task<Task> FirstOf(List<Task> branches)
    {
        var first = new TaskCompletionSource<Task>();
        _ = Task.WhenAny(branches)
            .ContinueWith(
                ended => TurnScheduler.Continue(() => first.SetFromTask(ended)),
                CancellationToken.None,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default
            );
        return first.Task;
    }
}
