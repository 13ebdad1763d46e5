namespace Waverless.Workflows;

/// <summary>The steps of a run that have begun and not ended.</summary>
internal sealed class OpenSteps
{
    /// <summary>Number of errors from which a step or call counts as failing.</summary>
    public const int FailingErrorsMin = 3;

    private static readonly Comparer<OpenStep> ByDueTime = Comparer<OpenStep>.Create(
        (one, other) => (one.DueMs, one.Number).CompareTo((other.DueMs, other.Number))
    );

    private readonly SortedDictionary<long, OpenStep> _open = [];
    private readonly SortedDictionary<long, OpenStep> _ready = [];
    private readonly SortedSet<OpenStep> _waits = new(ByDueTime);
    private Dictionary<string, SortedDictionary<long, OpenStep>>? _held;
    private SortedSet<long>? _failing;

    /// <summary>Name of the oldest step that keeps failing. Null if there is none.</summary>
    public string? FailingName => _failing is { Count: > 0 } ? _open[_failing.Min].Item.Name : null;

    /// <summary>The steps in the order in which they began.</summary>
    public IReadOnlyCollection<OpenStep> All => _open.Values;

    public bool IsEmpty => _open.Count == 0;

    /// <summary>Whether steps wait for named limits.</summary>
    public bool HasHeldSteps => _held?.Count > 0;

    /// <summary>The distinct values of <see cref="OpenStep.LimitGroup"/> among the held steps.</summary>
    public string[] HeldGroups => _held is null ? [] : [.. _held.Keys];

    /// <summary>Whether there are steps whose code is ready to be started.</summary>
    public bool HasReadySteps => _ready.Count > 0;

    /// <summary>The open pause or wait that is due first. Waits without a timeout come last.</summary>
    public OpenStep? NextWait => _waits.Min;

    /// <summary>Steps that have ended since the caller last cleared this list.</summary>
    public List<OpenStep> Closed { get; } = [];

    /// <summary>Stopping steps that a turn has not ended or revoked yet.</summary>
    public List<OpenStep> Stopping { get; } = [];

    /// <summary>Leaves it to the turn whether a step or call of cancelled code still runs.</summary>
    public void Stop(OpenStep step)
    {
        if (!step.IsStopping && !step.IsCleanup)
        {
            step.IsStopping = true;
            Stopping.Add(step);
        }
    }

    public bool IsReady(long step) => _ready.ContainsKey(step);

    public bool Contains(long step) => _open.ContainsKey(step);

    public OpenStep? Find(long step) => _open.GetValueOrDefault(step);

    public void Add(OpenStep step)
    {
        _open.Add(step.Number, step);
        if (step.Item.Kind == HistoryKind.Step)
        {
            _ready.Add(step.Number, step);
        }
        else if (step.IsWait)
        {
            _waits.Add(step);
        }
    }

    /// <summary>Records a failed attempt. The step is not ready until <see cref="Retry"/>.</summary>
    public void Postpone(OpenStep step, HistoryItem item)
    {
        step.FailedAttempts += item.IsDeferral ? 0 : 1;
        step.Deferrals += item.IsDeferral ? 1 : 0;
        step.LastError = item.Data;
        if (
            item is not { IsDeferral: true, Data.IsEmpty: true }
            && ++step.Errors >= FailingErrorsMin
        )
        {
            (_failing ??= []).Add(step.Number);
        }

        _ready.Remove(step.Number);
    }

    public void Retry(OpenStep step)
    {
        Unhold(step);
        _ready[step.Number] = step;
    }

    /// <summary>Keeps a step that was taken, but has no permit, until <see cref="ResumeFirst"/>.</summary>
    public void Hold(OpenStep step)
    {
        if (!(_held ??= []).TryGetValue(step.LimitGroup, out var group))
        {
            _held.Add(step.LimitGroup, group = []);
        }

        (group[step.Number], step.IsHeld) = (step, true);
    }

    /// <summary>Makes the first held step of a group ready, if there is one.</summary>
    public void ResumeFirst(string group)
    {
        if (_held?.GetValueOrDefault(group) is { } steps)
        {
            Retry(steps.Values.First());
        }
    }

    /// <summary>Removes and returns the next step that is ready to run. Null if there is none.</summary>
    public OpenStep? TakeReadyStep()
    {
        if (_ready.Count == 0)
        {
            return null;
        }

        var step = _ready.Values.First();
        _ready.Remove(step.Number);
        return step;
    }

    public void Close(OpenStep step)
    {
        _open.Remove(step.Number);
        _ready.Remove(step.Number);
        _waits.Remove(step);
        _failing?.Remove(step.Number);
        Unhold(step);
        step.Registration.Unregister();
        Closed.Add(step);
    }

    /// <summary>
    /// Waits for the steps that the code has begun since its last input. They have not started, and would
    /// never run if the workflow ended now.
    /// </summary>
    /// <param name="inputs">Number of inputs so far.</param>
    /// <param name="place">The <see cref="OpenStep.Place"/> of the steps. Null for any.</param>
    public Task FinishNewStepsAsync(int inputs, object? place = null) =>
        Task.WhenAll(
            _ready
                .Values.Where(step =>
                    step.InputsAtStart == inputs
                    && step is { IsStopping: false, IsCleanup: false }
                    && (place is null || step.Place == place)
                )
                .Select(step => step.Ended)
        );

    private void Unhold(OpenStep step)
    {
        if (
            step.IsHeld
            && _held![step.LimitGroup] is var group
            && group.Remove(step.Number)
            && group.Count == 0
        )
        {
            _held.Remove(step.LimitGroup);
        }

        step.IsHeld = false;
    }
}
