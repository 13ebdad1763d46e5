namespace Waverless.Workflows;

/// <summary>Code that is cancelled together: a run, a branch of a race, or a clean-up.</summary>
internal sealed class CancellationScope
{
    // A loop can begin a new race in each round, so its branches count their refusals together.
    private readonly CancellationScope _counter;
    private readonly CancellationScope? _parent;
    private List<CancellationScope>? _branches;
    private HashSet<OpenStep>? _steps;
    private List<Action>? _watchers;
    private (int Inputs, int Count) _refused;

    /// <param name="parent">Null for a run or a clean-up, which no outer cancellation reaches.</param>
    public CancellationScope(CancellationScope? parent)
    {
        _parent = parent;
        Top = parent?.Top ?? this;
        IsCancelled = parent is { IsCancelled: true };
        _counter = IsCancelled ? parent!._counter : this;
        if (parent is { IsCancelled: false })
        {
            (parent._branches ??= []).Add(this);
        }
    }

    /// <summary>The run or the clean-up that the scope belongs to.</summary>
    public CancellationScope Top { get; }

    public bool IsCancelled { get; private set; }

    /// <summary>Whether the scope is a branch that has lost its race.</summary>
    public bool HasLost { get; set; }

    public static CancellationScope Of(OpenStep step) => (CancellationScope)step.Place!;

    public bool IsWithinLoser()
    {
        var scope = this;
        while (scope is { HasLost: false })
        {
            scope = scope._parent;
        }

        return scope is not null;
    }

    public void Add(OpenStep step)
    {
        step.Place = this;
        (_steps ??= []).Add(step);
    }

    public void WhenCancelled(Action watcher)
    {
        if (IsCancelled)
        {
            watcher();
        }
        else
        {
            (_watchers ??= []).Add(watcher);
        }
    }

    public void Remove(OpenStep step) => _steps!.Remove(step);

    /// <summary>Cancels the scope and its branches. Returns their open steps, oldest first.</summary>
    public List<OpenStep> Cancel()
    {
        List<OpenStep> steps = [];
        for (Stack<CancellationScope> left = new([this]); left.TryPop(out var scope); )
        {
            scope.IsCancelled = true;
            scope._watchers?.ForEach(watcher => watcher());
            scope._watchers = null;
            scope._branches?.ForEach(left.Push);
            steps.AddRange(scope._steps ?? []);
        }

        steps.Sort((one, other) => one.Number.CompareTo(other.Number));
        return steps;
    }

    /// <summary>Adds a refusal, and returns the number of refusals since the last input.</summary>
    public int CountRefusal(int inputs)
    {
        ref var refused = ref _counter._refused;
        refused = (inputs, refused.Inputs == inputs ? refused.Count + 1 : 1);
        return refused.Count;
    }
}
