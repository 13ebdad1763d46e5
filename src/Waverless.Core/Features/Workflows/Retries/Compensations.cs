using Waverless.Invocations;

namespace Waverless.Workflows;

/// <summary>The code that undoes a failed run, and the room that this code has in the history.</summary>
internal sealed class Compensations(ReplayCursor cursor, StepClaims claims, RunIds ids)
{
    /// <summary>Stands for the step of a compensation that has none, so that its keys are renewed.</summary>
    private const string NoStep = "\nnone";

    /// <summary>Keeps the renewals of unnamed compensations apart from those of steps.</summary>
    private const string UnnamedSeries = "\nundo ";

    private Stack<Compensation>? _pending;
    private List<long>? _missingResults;
    private Compensation? _running;
    private long _undoneFromBytes;
    private Range _ownGuids;

    // The oldest step that has a compensation.
    private long? _firstUndone;

    /// <summary>Error that triggered the compensations. Null if the code has not failed.</summary>
    public string? Cause { get; private set; }

    /// <summary>Whether a compensation has thrown, so that its work is not undone.</summary>
    public bool HasFailed { get; set; }

    /// <summary>Range of steps that the compensations undo. Null if no compensation has started.</summary>
    public StepRange? Undone { get; private set; }

    /// <summary>Number of inputs that the code had received when it last added a compensation.</summary>
    public int InputsAtLastAdd { get; private set; }

    /// <summary>The step that the running compensation undoes. Null if none is running.</summary>
    public StepKey? UndoneKey => _running?.Key;

    /// <summary>Number of the running compensation's first step. 0 until it has begun one.</summary>
    public long FirstStep { get; private set; }

    /// <summary>What the next step begins to undo. Null unless it is a compensation's first step.</summary>
    public Undoing? NextUndoes => FirstStep != 0 ? null : _running?.ToUndoing(_ownGuids);

    /// <summary>Adds a compensation for the steps of a work.</summary>
    public void Add(Func<Task> undo, List<BegunStep> steps) => Add(undo, steps, UndoBasis.Declared);

    /// <summary>Adds a compensation whose steps the code has not named.</summary>
    /// <param name="undo">The code.</param>
    /// <param name="isExact">False if the compensation undoes the steps that directly precede it.</param>
    public void AddUnnamed(Func<Task> undo, bool isExact) =>
        Add(undo, claims.TakeRecent(), isExact ? UndoBasis.Unnamed : UndoBasis.Position);

    /// <summary>Adds a compensation that cannot run, because the result of a step is missing.</summary>
    public void AddMissingResult(long step, List<BegunStep> steps)
    {
        MarkUndone(steps[0].Number);
        (_missingResults ??= []).Add(step);
    }

    /// <summary>Returns the key of the only step with code that the running compensation undoes.</summary>
    public StepKey GetUndoneStep() =>
        _running is { Basis: UndoBasis.Declared } running
        && running.Steps.FindAll(step => step.HasCode) is [var only]
            ? only.Key
            : throw new InvalidOperationException(
                "UndoneIdempotencyKey needs a compensation of Compensable whose work has exactly one step. "
                    + "Otherwise, pass an id from NewGuid to both the work and its compensation."
            );

    /// <summary>Makes a retry repeat a step that a compensation or its own cancellation undoes.</summary>
    public void MarkUndone(long step) => _firstUndone = Math.Min(_firstUndone ?? step, step);

    /// <summary>Adds a step other than output or a marker. Returns its key, if it has effects.</summary>
    public StepKey OnBegun(HistoryItem item)
    {
        FirstStep = FirstStep == 0 ? item.Step : FirstStep;
        if (!item.HasEffects)
        {
            claims.Add(item.Step);
            return default;
        }

        var key = ids.NextKey(_running is null ? item.Name : $"{item.Name}\n{_running.Key}");
        claims.Add(new BegunStep(item.Step, key, ids.TakeGuids(), item.Kind == HistoryKind.Step));
        return key;
    }

    /// <summary>Records a failure, and returns the compensations from the newest to the oldest.</summary>
    public IEnumerable<Func<Task>> Unwind(string error)
    {
        Cause = error;

        // These come first, so that the run is held while a retry can still continue from the step.
        foreach (var step in _missingResults ?? [])
        {
            yield return () => throw new MissingResultException(step);
        }

        var last = cursor.LastBegun;
        Undone =
            _firstUndone is null && _pending is null ? null : new(_firstUndone ?? last + 1, last);
        _undoneFromBytes = cursor.Bytes;
        _ownGuids = ids.ReserveGuids();
        while (_pending is { Count: > 0 })
        {
            _running = _pending.Pop();
            FirstStep = 0;
            yield return _running.Undo;
        }
    }

    /// <summary>Throws if the history has no room for another step.</summary>
    public void EnsureWithinLimits(HistoryCapacity limits, bool isCleanup = false)
    {
        var (stepsMax, bytesMax) =
            Cause is null && !isCleanup
                ? (limits.StepsMax, limits.BytesMax)
                : (
                    limits.StepsMax + limits.CleanupStepsMax,
                    Math.Max(_undoneFromBytes, limits.BytesMax) + limits.CleanupBytesMax
                );
        if (cursor.Steps >= stepsMax || cursor.Bytes >= bytesMax)
        {
            throw new InvocationRefusedException(
                InvocationStatus.TooLarge,
                $"The workflow has {cursor.Steps} steps and a history of {cursor.Bytes} bytes; it must "
                    + $"stay below {stepsMax} steps and {bytesMax} bytes. "
                    + "Call ContinueAsNew to begin a new history."
            );
        }
    }

    private void Add(Func<Task> undo, List<BegunStep> steps, UndoBasis basis)
    {
        InputsAtLastAdd = cursor.Inputs;
        var first = steps is []
            ? new(claims.Last, ids.KeyOf(NoStep, 0), default)
            : steps.MinBy(step => step.Number);
        var key = first.Key;
        if (basis == UndoBasis.Unnamed)
        {
            // The preceding step only gives the keys their names, which a node of 1.4.0 derives alike.
            key = key with
            {
                Epoch = ids.KeyOf(UnnamedSeries + key.Name, key.Occurrence).Epoch,
            };
            steps = [];
        }
        else
        {
            MarkUndone(first.Number);
        }

        (_pending ??= new()).Push(new(undo, steps, key, ids.TakeGuids(), basis));
    }

    /// <param name="Undo">The code.</param>
    /// <param name="Steps">The steps that the code undoes.</param>
    /// <param name="Key">The key from which the compensation's own keys are derived.</param>
    /// <param name="Guids">The ids that were created between the last step and the compensation.</param>
    /// <param name="Basis">The source of the steps.</param>
    private sealed record Compensation(
        Func<Task> Undo,
        List<BegunStep> Steps,
        StepKey Key,
        Range Guids,
        UndoBasis Basis
    )
    {
        public Undoing ToUndoing(Range ownGuids)
        {
            var isUnnamed = Basis == UndoBasis.Unnamed;
            var own = isUnnamed ? Key with { Name = UnnamedSeries + Key.Name } : Key;
            var keys = Steps.Select(step => step.Key).DefaultIfEmpty(own).Select(RunIds.RangeOf);
            var guids =
                Steps is [] && !isUnnamed ? [] : Steps.Select(step => step.Guids).Append(Guids);
            return new(
                [.. Steps.Select(step => step.Number)],
                IdRange.Merge(keys.Concat(guids.Append(ownGuids).Select(RunIds.RangeOfGuids)))
            )
            {
                Basis = Basis,
            };
        }
    }
}
