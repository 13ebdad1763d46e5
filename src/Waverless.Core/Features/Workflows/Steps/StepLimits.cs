using Waverless.Flow;

namespace Waverless.Workflows;

/// <summary>Gets the permits for the steps of a turn. Waits are not part of the history.</summary>
internal sealed class StepLimits
{
    private readonly TurnContext _turn;
    private readonly OpenSteps _open;
    private readonly StepQueues _queues;
    private readonly WaitingWorkflow _workflow;

    public StepLimits(TurnContext turn, OpenSteps open, RunningSteps running)
    {
        (_turn, _open, _queues) = (turn, open, turn.Host.StepQueues.Value);
        var wake = turn.Outbox.ToSelf(new(WorkflowInputKind.Wake), TimeSpan.Zero);
        _workflow = _queues.BeginTurn(
            turn.Address,
            turn.Id,
            running.OnMessage,
            turn.Host.CreateSender(wake),
            turn.Host.Source?.Lane.Partition.Ownership.Token ?? default
        );
    }

    /// <summary>Returns why a step can never start. Null if its limits are valid.</summary>
    public string? FindError(OpenStep step)
    {
        if (step.AttributeError is { } invalid)
        {
            return $"The step '{step.Item.Name}' has an invalid [Limit] attribute. {invalid}";
        }

        foreach (var use in step.Limits)
        {
            if (_queues.Declared.FindError(use) is { } error)
            {
                return $"The step '{step.Item.Name}' cannot use the limit '{use.Name}'. {error}";
            }
        }

        return null;
    }

    /// <summary>Returns the permit of a step, or holds the step back and returns null.</summary>
    public LimitPermit? TryStart(OpenStep step)
    {
        var permit = _queues.TryStart(
            _workflow,
            step.LimitGroup,
            step.Limits,
            _turn.Call.FairnessKey
        );
        if (permit is null)
        {
            _open.Hold(step);
        }
        else
        {
            _open.ResumeFirst(step.LimitGroup);
        }

        return permit;
    }

    /// <summary>Makes the held steps ready that have got a permit or have lost their ticket.</summary>
    public void ResumeSteps()
    {
        foreach (var group in _open.HeldGroups.Where(group => !_queues.IsWaiting(_workflow, group)))
        {
            _open.ResumeFirst(group);
        }
    }

    /// <summary>Makes sure that a stored message resumes the workflow if its tickets are lost.</summary>
    public void ScheduleCheck()
    {
        var nowMs = _turn.NowMs;
        if (_workflow.CheckMs > nowMs && _turn.Input.Step != _workflow.CheckMs)
        {
            return;
        }

        var dueMs = nowMs + _queues.CheckDelayMsOf(_workflow);
        _turn.Outbox.SendSelf(
            new(WorkflowInputKind.Wake, dueMs),
            TimeSpan.FromMilliseconds(dueMs - nowMs)
        );
        _turn.Host.OnCommitted(() => _workflow.CheckMs = dueMs);
    }
}
