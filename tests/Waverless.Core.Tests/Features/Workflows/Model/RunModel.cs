using static Waverless.Workflows.Situation;

namespace Waverless.Workflows;

/// <summary>Predicts the effects of one run: its attempts, children, writes and states.</summary>
internal sealed class RunModel(ModelCase model, string name, Statement[] program, RunModel? parent)
{
    private readonly List<Action<CodeModel>> _history = [];
    private readonly Queue<Action<CodeModel>> _inputs = [];
    private readonly List<Action<CodeModel>> _messages = [];
    private readonly HashSet<int> _released = [];
    private readonly HashSet<string> _begun = [];
    private readonly HashSet<string> _refused = [];
    private readonly List<Work> _work = [];
    private CodeModel _code = null!;
    private ProgramCode _program = null!;
    private int _lateCancellations;
    private int _earlierBugs;
    private bool _wasHeld;
    private bool _hasResponded;

    public string Name => name;

    public WorkflowState State => IsDraining ? WorkflowState.Running : _code.State;

    /// <summary>Whether a bug holds the run, and messages wait until its running steps have ended.</summary>
    public bool IsDraining => IsHeld && RunsSteps;

    public bool HasEnded => State >= WorkflowState.Succeeded;

    private bool IsHeld => _code.State == WorkflowState.NeedsAttention;

    private bool RunsSteps => _work.Exists(one => one.IsStep && one.IsRunning);

    public void Start()
    {
        model.Runs.Add(this);
        model.Script.Programs.Add(name, program);
        Replay();
        Receive(code => code.Start(flow => _program.RunAsync(flow, program)));
    }

    /// <summary>Returns the moves that let the run continue.</summary>
    public IEnumerable<Func<Move>> FindMoves()
    {
        foreach (var work in _work.Where(one => one.IsRunning))
        {
            yield return () => EndAttempt(work, ChooseEnd(work, canRetry: true));
        }

        foreach (
            var wait in _code.Open.Where(one =>
                one.Statement.IsWait
                && !HasEnded
                && !IsDraining
                && !IsDiscarded(one)
                && !model.Script.DueMs.ContainsKey(one.Id)
            )
        )
        {
            // After a hold, a timeout does not count from the code's time, so it cannot aim at a tick.
            yield return () =>
                wait.Statement.Kind == StatementKind.Wait && (_wasHeld || model.Random.Next(4) > 0)
                    ? Raise(wait.Statement.EventName)
                    : Elapse(wait.Id);
        }

        if (State == WorkflowState.NeedsAttention)
        {
            yield return () =>
                _program.Bugs.Count > _earlierBugs && model.Random.Next(3) > 0 ? Fix() : Cancel();
        }
    }

    public Move Raise(string eventName)
    {
        var value = model.NextValue();
        Receive(code => code.Raise(eventName, value));
        return new(MoveKind.Raise, name, value, eventName);
    }

    public Move Cancel()
    {
        if (RunsSteps && (IsHeld || _code.IsClosing))
        {
            _lateCancellations++;
        }
        else
        {
            if (IsHeld)
            {
                model.Cover(CancelledHold);
                _released.Add(_history.Count - 1);
                Replay();
            }

            Receive(code => code.CancelRun());
        }

        return new(MoveKind.Cancel, name);
    }

    private bool IsDiscarded(ModelOperation operation) => IsHeld && operation.Input == _code.Inputs;

    private Move Elapse(string wait)
    {
        model.Script.DueMs.Add(wait, model.NowMs);
        Receive(code => code.End(wait, 0));
        return new(MoveKind.Elapse, wait);
    }

    /// <summary>Fixes the latest bug, which has not influenced a recorded step.</summary>
    private Move Fix()
    {
        var bug = _program.Bugs[^1];
        model.FixedBugs.Add(bug);
        model.Cover(FixedBug);
        Replay();
        Continue();
        return new(MoveKind.Fix, name, Detail: bug);
    }

    private void Replay()
    {
        _code = new(model, isChild: parent is not null);
        _program = new(name, model.FixedBugs, model.Facts.Observe) { Cover = model.Cover };
        Enumerable.Range(0, _history.Count).ToList().ForEach(Apply);
    }

    private void Apply(int index)
    {
        _earlierBugs = _program.Bugs.Count;
        _code.IsReleasing = _released.Contains(index);
        _code.Receive(_history[index]);
        model.Cover(
            DiscardedWork,
            _code.Open.Exists(IsDiscarded) || (IsHeld && !_begun.IsSupersetOf(_code.Sent))
        );
        _code.Sent.Where(id => !IsHeld && _begun.Add(id)).ToList().ForEach(model.Facts.AddDelivery);
    }

    private void Receive(Action<CodeModel> input, bool isMessage = true)
    {
        model.Cover(InputOfHeldRun, IsHeld);
        if (IsDraining && isMessage)
        {
            _messages.Add(input);
        }
        else
        {
            _inputs.Enqueue(input);
            Continue();
        }
    }

    private void Continue()
    {
        if (_hasResponded)
        {
            return;
        }

        do
        {
            while (_code.IsActive && _inputs.TryDequeue(out var input))
            {
                _history.Add(input);
                Apply(_history.Count - 1);
                _refused.UnionWith(_code.Refused);
                _wasHeld |= IsHeld;
            }
        } while (_code.IsActive && StopWork());

        foreach (
            var step in _work.FindAll(one =>
                one.IsStep && !_code.Open.Exists(open => open.Id == one.Id)
            )
        )
        {
            _work.Remove(step);
            if (step.IsRunning && model.Applies(AbandonedStep))
            {
                model.Facts.AddInterruption(step.Id);
            }
        }

        if (HasEnded)
        {
            End();
        }

        BeginWork();
        if (!RunsSteps)
        {
            _messages.ForEach(_inputs.Enqueue);
            _messages.Clear();
            if (_lateCancellations > 0)
            {
                _lateCancellations--;
                Cancel();
            }
        }
    }

    /// <summary>Stops the work of cancelled scopes. Returns whether the code has new inputs.</summary>
    private bool StopWork()
    {
        foreach (var (statement, id, _) in _code.Stopped)
        {
            var work = _work.Find(one => one.Id == id);
            if (_begun.Add(id) || (statement.IsStep && work is { IsRunning: false }))
            {
                model.Cover(work is null ? StoppedBeforeBegin : StoppedBeforeRetry);
                _work.RemoveAll(one => one == work);
                _inputs.Enqueue(code => code.End(id, null));
            }
            else if (work is { IsStopped: false })
            {
                work.IsStopped = true;
                model.Cover(CancelledChild, work.Child is not null);
                work.Child?.Cancel();
                if (
                    statement.Kind == StatementKind.InterruptibleStep
                    && model.Applies(InterruptedStep)
                )
                {
                    model.Facts.AddInterruption(id);
                }
                else if (statement.Kind == StatementKind.Call && !work.IsRunning)
                {
                    model.Cover(RevokedCall);
                    model.Responses.Enqueue(() => Finish(id, null));
                }
            }
        }

        return _inputs.Count > 0;
    }

    private void BeginWork()
    {
        var retried = _work.FindAll(one => one.IsDue && (_code.IsActive || !one.IsStep));
        retried.ForEach(BeginAttempt);
        var requested = _code.Open.FindAll(one =>
            !one.Statement.IsWait
            && (_code.IsActive || !one.Statement.IsStep)
            && !IsDiscarded(one)
            && one.StoppedAt != one.Input
            && _begun.Add(one.Id)
        );
        foreach (var (statement, id, _) in requested)
        {
            var work = new Work(id, statement.IsStep);
            _work.Add(work);
            if (statement.Kind == StatementKind.Child)
            {
                (work.Child = new(model, id, statement.Blocks[0], this)).Start();
                continue;
            }

            BeginAttempt(work);
            if (
                requested.Count + retried.Count == 1
                && _lateCancellations == 0
                && model.Responses.Count == 0
                && model.Random.Next(3) == 0
            )
            {
                var end = model.Script.Immediate[id] = ChooseEnd(work, canRetry: false);
                model.Responses.Enqueue(() => EndAttempt(work, end));
            }
        }
    }

    private void BeginAttempt(Work work)
    {
        (work.IsRunning, work.IsDue) = (true, false);
        work.Attempts++;
        model.Facts.AddAttempt(work.Id);
    }

    private Move ChooseEnd(Work work, bool canRetry)
    {
        // The calls that wait for a retry would respond to a revocation in any order.
        canRetry &=
            work.IsStep
            || !_work.Exists(one => one is { IsStep: false, IsRunning: false, Child: null });
        return model.Random.Next(work.IsStopped || work.Attempts > 1 ? 7 : 20) switch
        {
            0 => new(MoveKind.Fail, work.Id),
            1 or 2 when canRetry => new(MoveKind.Throw, work.Id),
            _ => new(MoveKind.Return, work.Id, model.NextValue()),
        };
    }

    private Move EndAttempt(Work work, Move end)
    {
        work.IsRunning = false;

        // Only the corrected code decides whether a step of a held run is stopped.
        var isStopped = work.IsStep
            ? !IsHeld && _code.Stopped.Exists(one => one.Id == work.Id)
            : work.IsStopped;
        if (
            end.Kind == MoveKind.Throw
            && work.Attempts < CaseScript.AttemptsMax
            && !(isStopped && model.Applies(OmittedRetry))
        )
        {
            model.Schedule(CaseScript.RetryTicks, () => Retry(work));
            Continue();
        }
        else
        {
            Finish(work.Id, end.Kind == MoveKind.Return ? end.Value : null);
        }

        return end;
    }

    private Move Retry(Work work)
    {
        if (_work.Contains(work))
        {
            model.Cover(Retried);
            work.IsDue = true;
            BeginWork();
        }

        return new(MoveKind.Elapse, work.Id);
    }

    private void Finish(string id, int? result)
    {
        var isStep = _work.Exists(one => one.Id == id && one.IsStep);
        _work.RemoveAll(one => one.Id == id);
        Receive(code => code.End(id, result), isMessage: !isStep);
    }

    private void End()
    {
        _hasResponded = true;
        int? result = State == WorkflowState.Succeeded ? _code.Result : null;
        model.Facts.AddEnd(name, result, _refused.Union(_code.Refused));
        if (parent is not null)
        {
            model.EndedChildren.Enqueue((name, () => parent.Finish(name, result)));
        }
    }

    /// <summary>A step, call or child that has begun.</summary>
    private sealed record Work(string Id, bool IsStep)
    {
        public RunModel? Child { get; set; }

        public int Attempts { get; set; }

        public bool IsRunning { get; set; }

        /// <summary>Whether the delay before the retry has elapsed.</summary>
        public bool IsDue { get; set; }

        public bool IsStopped { get; set; }
    }
}
