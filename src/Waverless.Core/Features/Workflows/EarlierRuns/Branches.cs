using System.Runtime.CompilerServices;

namespace Waverless.Workflows;

/// <summary>Code that ends when a token is cancelled: a branch of a race, a wait, or a whole run.</summary>
internal sealed class Branch(Branch? parent, int number, CancellationToken own)
{
    public Branch? Parent => parent;

    /// <summary>Index in <see cref="Branches.Tasks"/>. A wait has the number of its parent.</summary>
    public int Number => number;

    public bool IsInRace => parent is not null && parent.Number != number;

    /// <summary>Token that is also cancelled when a parent loses.</summary>
    public CancellationToken Token { get; } =
        parent is null
            ? own
            : CancellationTokenSource.CreateLinkedTokenSource(parent.Token, own).Token;

    /// <summary>This branch or its nearest parent that has lost. Null if none has.</summary>
    public Branch? Lost => own.IsCancellationRequested ? this : parent?.Lost;

    /// <summary>Whether a step has thrown because this branch has lost.</summary>
    public bool HasThrown { get; set; }

    /// <summary>In a trial, the exceptions that the code had received before the branch began.</summary>
    public required IReadOnlyList<CaughtExceptions.Entry> Caught { get; init; }

    /// <summary>Returns a token for the branches below <see cref="Lost"/>, which can still lose.</summary>
    public CancellationToken FindNextLoss() =>
        Lost is null ? Token
        : Lost == this ? default
        : CancellationTokenSource.CreateLinkedTokenSource(parent!.FindNextLoss(), own).Token;

    public IEnumerable<Branch> WithParents() => [this, .. parent?.WithParents() ?? []];
}

/// <summary>
/// Runs parts of a workflow's code that can be cancelled separately. A branch needs no history item,
/// because the code does the same in each replay.
/// </summary>
internal sealed class Branches(ObservingScheduler scheduler, CancellationToken workflowToken)
{
    /// <summary>Number of steps that cancelled branches can begin between two history items.</summary>
    private const int SkippedMax = WorkflowLimits.StepsMax;

    private readonly AsyncLocal<Branch?> _branch = new();
    private AsyncLocal<Branch?>? _declaredIn;
    private Dictionary<Task, Task>? _races;
    private (int Position, int Count) _skipped;

    /// <summary>The branch that the calling code belongs to. Null if there is none.</summary>
    public Branch? Current => _branch.Value;

    /// <summary>Index of the calling code's branch in <see cref="Tasks"/>.</summary>
    public int Number => Current?.Number ?? 0;

    /// <summary>The branches that have begun. With strict cancellation, the whole code is first.</summary>
    public List<Task?> Tasks { get; } = [];

    /// <summary>Number of skipped steps that have thrown.</summary>
    public int Thrown { get; private set; }

    /// <summary>The branch that has called the surrounding <c>Cleanup</c>. Null outside of one.</summary>
    public Branch? DeclaredIn => _declaredIn?.Value;

    /// <summary>Marks code as clean-up without a continuation, so that histories still match.</summary>
    public T Declare<T>(Func<T> code)
    {
        scheduler.EnsureCurrent();
        var outer = (_declaredIn ??= new()).Value;
        _declaredIn.Value = Current;
        try
        {
            return code();
        }
        finally
        {
            _declaredIn.Value = outer;
        }
    }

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
                sources.Add(new());
                tasks.Add(Start(branch, sources[^1].Token));
            }

            var first = FirstOf(tasks);
            tasks.ForEach(task => (_races ??= [])[task] = first);
            winner = tasks.IndexOf(await TurnScheduler.ContinueInline(first));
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

    /// <summary>Returns the task that decides the race of a branch. Null if there is none.</summary>
    public Task? RaceOf(Branch branch) =>
        Tasks[branch.Number] is { } task ? _races?.GetValueOrDefault(task) : null;

    /// <summary>Begins a wait that also ends when a token is cancelled.</summary>
    public T Cancellable<T>(Func<T> begin, CancellationToken ct) =>
        !ct.CanBeCanceled || ct == workflowToken ? begin() : InBranch(begin, Number, ct);

    /// <summary>Returns a cancelled step for a branch that has lost or was cancelled.</summary>
    public OpenStep Skip(HistoryKind kind, int position)
    {
        // A loop that catches every exception would never end, so its step finally stays pending.
        var (skipped, branch) = (OpenStep.Unrecorded(kind), Current);
        _skipped = (position, _skipped.Position == position ? _skipped.Count + 1 : 1);
        if (_skipped.Count <= SkippedMax && kind != HistoryKind.Write)
        {
            // A separate continuation, so that only code that awaits the step receives its exception.
            scheduler.Post(
                _ =>
                {
                    Thrown++;
                    branch?.Lost?.HasThrown = true;
                    TurnScheduler.Continue(() => skipped.Cancel(branch?.Token ?? default));
                },
                null
            );
        }

        return skipped;
    }

    /// <summary>Starts code whose steps, also its later ones, end when a token is cancelled.</summary>
    /// <remarks>In a stack trace, this method marks the root of the branch.</remarks>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal T InBranch<T>(Func<T> start, int number, CancellationToken token)
    {
        scheduler.EnsureCurrent();
        var outer = _branch.Value;
        _branch.Value = new(outer, number, token) { Caught = scheduler.Caught?.Current ?? [] };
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
