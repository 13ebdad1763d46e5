using System.Text;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <content>Converts the message that started this turn to inputs for the workflow's code.</content>
internal sealed partial class WorkflowTurn
{
    private ReadOnlyMemory<byte> Payload => _call.Event!.Payload;

    private bool HasStarted =>
        _history.Count > 0 || _records.Waiting.Exists(item => item.Kind == HistoryKind.Started);

    private bool HasRoomForStackTrace =>
        _history.Concat(_records.Waiting).Sum(item => (long)(item.StackTrace?.Length ?? 0))
        < WorkflowLimits.StackTraceCharsMax;

    private ReplyAddress? Parent =>
        input.Type is { } text ? ReplyAddress.Decode(Encoding.UTF8.GetBytes(text)) : null;

    private Workflow NewStatus()
    {
        // Stores the workflow's status before the first step starts, so that callers can find the
        // workflow while that step runs.
        _mustSave = _isStatusOutdated = true;
        return new Workflow
        {
            Id = _id,
            Function = Address,
            CreatedAt = DateTimeOffset.FromUnixTimeMilliseconds(
                input.Step != 0 ? input.Step : _call.Event!.CreatedMs
            ),
            Parent = Parent,
        };
    }

    /// <summary>Processes this turn's message. Returns whether the workflow's code must run.</summary>
    /// <param name="inputs">New and stored inputs that the workflow has not received yet.</param>
    /// <exception cref="InvocationRefusedException">The history has no room for an event.</exception>
    private bool Receive(out List<HistoryItem> inputs)
    {
        inputs = [.. _records.Waiting];
        if (_records.HasRecorded(_cause))
        {
            // The message is already recorded: an earlier attempt to process it was interrupted.
            return !_status.HasEnded && HasStarted;
        }

        switch (input.Kind)
        {
            case WorkflowInputKind.Start:
                return Start(inputs);
            case WorkflowInputKind.Announce:
                Put(_status with { WaitsFor = ["start"] });
                return false;
            case WorkflowInputKind.Rewind when HasStarted:
                inputs = Rewind(inputs);
                return true;
            case WorkflowInputKind.Cancel when !HasStarted:
                End(WorkflowState.Cancelled, OpenStep.CancelledText, null);
                return false;
            case WorkflowInputKind.Timer when IsOfEarlierWorkflow(input, _call.Event!):
                return false;
            case WorkflowInputKind.Timer when TimeLeft(input) is { } left:
                // The pause is longer than the maximum delay of a message, so another message is sent for the
                // remaining time.
                SendSelf(input, left);
                return false;
        }

        var received = ToHistoryItem(input, Payload);
        if (_status.HasEnded || !HasStarted)
        {
            // The workflow is not running, so store the input for later. A workflow that has not
            // started receives the input when it starts. A workflow that has ended needs the input if
            // it is retried.
            if (received is not null && Lifetime is not { Ticks: <= 0 })
            {
                _records.AppendWaiting(_cause, received);
            }

            return false;
        }

        if (received is not null)
        {
            inputs.Add(received);
        }

        return true;
    }

    /// <summary>
    /// Adds the workflow's start input to the list. Returns false if a workflow with the same id has
    /// already started.
    /// </summary>
    private bool Start(List<HistoryItem> inputs)
    {
        if (HasStarted || _status.HasEnded)
        {
            if (Parent is { } parent)
            {
                var error = $"There is already a workflow '{_id}' of '{Address}'.";
                Reply(parent, WorkflowInputKind.Failure, null, Encoding.UTF8.GetBytes(error));
            }

            return false;
        }

        inputs.Insert(0, HistoryItem.Start(NowMs, Payload));
        return true;
    }

    /// <summary>
    /// Returns the remaining time of a pause when its timer message arrives. Null if the pause is
    /// over.
    /// </summary>
    /// <remarks>
    /// Only a pause longer than the maximum message delay can have time left. Shorter pauses always
    /// end when the message arrives, even if the clock was set back.
    /// </remarks>
    private TimeSpan? TimeLeft(WorkflowInput timer) =>
        _history.FindLast(item => item.IsStep && item.Step == timer.Step) is { } step
        && step.DueMs - step.TimeMs > MessageLimits.DelayMax.TotalMilliseconds
        && step.DueMs > NowMs + ClockSkewMsMax
            ? TimeSpan.FromMilliseconds(step.DueMs - NowMs)
            : null;

    /// <summary>
    /// Converts a message to a history item. Null if the message only resumes the workflow's code.
    /// </summary>
    private HistoryItem? ToHistoryItem(WorkflowInput message, ReadOnlyMemory<byte> payload)
    {
        HistoryKind? kind = message.Kind switch
        {
            WorkflowInputKind.Result => HistoryKind.Completed,
            WorkflowInputKind.Failure => HistoryKind.Failed,
            WorkflowInputKind.Event => HistoryKind.Raised,
            WorkflowInputKind.Timer => HistoryKind.Fired,
            WorkflowInputKind.Cancel => HistoryKind.Cancelled,
            _ => null,
        };
        if (kind == HistoryKind.Raised && _records.Bytes >= WorkflowLimits.StoredBytesMax)
        {
            throw new InvocationRefusedException(
                InvocationStatus.TooLarge,
                $"The event '{message.Name}' was not passed to the workflow '{_id}', because its history is "
                    + $"{_records.Bytes} bytes long (limit: {WorkflowLimits.StoredBytesMax}). The "
                    + "workflow must receive its events and call ContinueAsNew."
            );
        }

        return kind is { } known
            ? LimitOutcome(
                new HistoryItem(known, message.Step, NowMs)
                {
                    Name = known == HistoryKind.Raised ? message.Name : "",
                    Type =
                        known == HistoryKind.Completed
                        || (known == HistoryKind.Failed && HasRoomForStackTrace)
                            ? message.Type
                            : null,
                    Data = payload,
                },
                _records.Bytes
            )
            : null;
    }

    /// <summary>
    /// Replaces a step's outcome with a short error if the history is full. This can happen only
    /// with parallel or retried steps.
    /// </summary>
    private HistoryItem LimitOutcome(HistoryItem outcome, long historyBytes)
    {
        const string Full = "The history of the workflow is full. Call ContinueAsNew earlier.";
        var isLong = outcome.Kind == HistoryKind.Retrying || outcome.Data.Length > Full.Length;
        return outcome.Step != 0 && isLong && historyBytes >= WorkflowLimits.StoredBytesMax
            ? Failure(outcome.Step, Full)
            : outcome;
    }

    /// <summary>
    /// Removes a step and everything after it from the history, so that the workflow runs again from
    /// that step.
    /// </summary>
    /// <returns>
    /// The inputs to deliver to the workflow: first the removed items that are still needed, then
    /// <paramref name="waiting"/>. A removed item is still needed if it is an event, or the outcome
    /// of a step that stays in the history.
    /// </returns>
    private List<HistoryItem> Rewind(List<HistoryItem> waiting)
    {
        _status = _status with
        {
            State = WorkflowState.Running,
            EndedAt = null,
            Result = null,
            StackTrace = null,
        };
        _isStatusOutdated = true;
        var cut =
            input.Step == 0
                ? Math.Min(1, _history.Count)
                : _history.FindIndex(item => item.IsStep && item.Step == input.Step);
        if (cut <= 0)
        {
            _records.Rewrite();
            return waiting;
        }

        var kept = _history.GetRange(0, cut);
        var steps = kept.Where(item => item.IsStep).Select(item => item.Step).ToHashSet();
        var later = _history
            .Skip(cut)
            .Where(item =>
                item.Kind == HistoryKind.Raised || (!item.IsStep && steps.Contains(item.Step))
            );
        if (input.Step == 0)
        {
            kept[0] = kept[0] with { TimeMs = NowMs };
        }

        if (!Payload.IsEmpty)
        {
            kept[0] = kept[0] with { Data = Payload };
        }

        List<HistoryItem> inputs = [.. later, .. waiting];
        _status = _status with
        {
            LastStep = Math.Max(_status.LastStep, _history.Max(item => item.Step)),
        };
        _history = kept;
        _saved = kept.Count;
        _mustSave = true;
        _records.RemoveAll();
        kept.ForEach(item => _records.Append(_cause, item));
        RestartPauses(kept.Concat(inputs));
        return inputs;
    }

    /// <summary>
    /// Restarts the timers of unfinished pauses when a workflow is retried. The original timer
    /// messages may have been discarded after the workflow ended.
    /// </summary>
    private void RestartPauses(IEnumerable<HistoryItem> items)
    {
        var due = new SortedDictionary<long, HistoryItem>();
        foreach (var item in items)
        {
            if (item.DueMs != 0)
            {
                due[item.Step] = item;
            }
            else
            {
                due.Remove(item.Step);
            }
        }

        foreach (var pause in due.Values)
        {
            SchedulePauseEnd(pause);
        }
    }
}
