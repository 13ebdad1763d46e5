using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Decides whether a message concerns a workflow, and converts it to a history item.</summary>
internal static class TurnInputs
{
    /// <summary>
    /// Returns whether the incoming message can change a workflow with the given status.
    /// </summary>
    public static bool CanAffect(TurnContext turn, Workflow? status) =>
        turn.Input.Kind switch
        {
            _ when turn.Input.CarriesEvent || GivesUpCompensation(turn, status) => true,
            WorkflowInputKind.Start
                when status is { IsReserved: true, HasEnded: false }
                    && (
                        !turn.Input.Restarts
                        || status.WaitsFor is ["start" or WorkflowRecords.Restarting]
                    )
                    && turn.Input.Parent is null => turn.Input.Step
                == status.CreatedAt.ToUnixTimeMilliseconds(),
            _ when turn.Input is { IsStart: true, Type: WorkflowInput.IfStopped } => status
                is null
                    or { WasStopped: true }
                    or { HasEnded: false, WaitsFor: not ["start"] }
                || (
                    status is { WaitsFor: ["start"], IsReserved: false }
                    && (
                        turn.Input.Step == 0
                        || turn.Input.Step == status.CreatedAt.ToUnixTimeMilliseconds()
                    )
                ),
            WorkflowInputKind.Wake when turn.Input == StartMarkers.Check => false,
            WorkflowInputKind.Start => !IsOutdatedStart(turn, status),
            WorkflowInputKind.Announce => status is null || turn.Input.Restarts,
            // An interrupted recheck can have left the workflow running.
            WorkflowInputKind.Recheck => status
                is {
                    HasEnded: false,
                    WaitsFor: not ["start" or "retry" or WorkflowRecords.Restarting]
                },
            WorkflowInputKind.Rewind or WorkflowInputKind.Result or WorkflowInputKind.Failure =>
                status is not null,
            _ => status is { HasEnded: false },
        };

    /// <summary>Returns whether the turn's event was already waiting when a run took its id.</summary>
    /// <remarks>
    /// A queued start needs no claim, because the earlier events have left the queue when the start runs.
    /// The revisions of different layouts cannot be compared.
    /// </remarks>
    /// <param name="turn">The turn.</param>
    /// <param name="claim">The run's status or pointer in the turn's partition.</param>
    public static bool PrecedesRun(TurnContext turn, KvEntry? claim) =>
        turn.Input.Kind == WorkflowInputKind.Event
        && claim is { } record
        && record.Number > turn.Host.EventRevision
        && WorkflowJson.Read(turn.Address, turn.Id, record.Value)?.ClaimEpoch
            == turn.Host.Function.App.Partitions.Epoch;

    /// <summary>Returns whether the message has a new input that the code cannot receive now.</summary>
    public static bool IsOnlyStored(TurnContext turn, WorkflowJournal journal) =>
        (journal.AwaitsRecheck || journal.Status.HasEnded || !journal.HasStarted)
        && (
            turn.Input.Kind
                is WorkflowInputKind.Result
                    or WorkflowInputKind.Failure
                    or WorkflowInputKind.Event
                    or WorkflowInputKind.Timer
            || (turn.Input.CarriesEvent && journal.AwaitsRecheck)
        )
        && !journal.Records.HasRecorded(turn.Cause);

    /// <summary>Returns the status of a workflow that the turn's message creates.</summary>
    /// <remarks>A termination names a queued run by the time of its start's message.</remarks>
    public static Workflow NewStatus(TurnContext turn) =>
        new()
        {
            Id = turn.Id,
            Function = turn.Address,
            CreatedAt = DateTimeOffset.FromUnixTimeMilliseconds(
                turn.Input.Step != 0 ? turn.Input.Step : turn.Event.CreatedMs
            ),
            Parent = turn.Input.Parent,
        };

    /// <summary>
    /// Converts a message to a history item. Null if the message only resumes the workflow's code.
    /// </summary>
    public static HistoryItem? ToHistoryItem(
        WorkflowJournal journal,
        long nowMs,
        WorkflowInput message,
        ReadOnlyMemory<byte> payload
    )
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
        if (kind == HistoryKind.Raised && journal.Records.Bytes >= journal.StoredBytesMax)
        {
            throw new InvocationRefusedException(
                InvocationStatus.TooLarge,
                $"The event '{message.Name}' was not passed to the workflow '{journal.Status.Id}', "
                    + $"because its history is {journal.Records.Bytes} bytes long "
                    + $"(limit: {journal.StoredBytesMax}). The "
                    + "workflow must receive its events and call ContinueAsNew."
            );
        }

        return kind is { } known
            ? LimitOutcome(
                new HistoryItem(known, message.Step, nowMs)
                {
                    Name = known == HistoryKind.Raised ? message.Name : "",
                    Type =
                        known == HistoryKind.Completed
                        || (known == HistoryKind.Failed && HasRoomForStackTrace(journal))
                            ? message.Type
                            : null,
                    Data = payload,
                    Doubt =
                        known == HistoryKind.Failed ? StepDoubts.OfCall(message.Name) : Doubt.None,
                },
                journal.StoredBytesMax - journal.Records.Bytes,
                nowMs
            )
            : null;
    }

    /// <summary>
    /// Replaces a step's outcome with a short error if the history is full. This can happen only
    /// with parallel or retried steps.
    /// </summary>
    public static HistoryItem LimitOutcome(HistoryItem outcome, long bytesLeft, long nowMs)
    {
        const string Full = "The history of the workflow is full. Call ContinueAsNew earlier.";
        var isLong = outcome.Kind == HistoryKind.Retrying || outcome.Data.Length > Full.Length;
        return outcome.Step != 0 && isLong && bytesLeft <= 0
            ? HistoryItem.Failure(outcome.Step, nowMs, Full) with
            {
                Doubt = outcome.Kind == HistoryKind.Completed ? Doubt.Lost : outcome.Doubt,
            }
            : outcome;
    }

    private static bool HasRoomForStackTrace(WorkflowJournal journal) =>
        journal.Lookup.StackTraceChars + journal.Records.WaitingTraceChars
        < WorkflowLimits.StackTraceCharsMax;

    /// <summary>
    /// Returns whether a delayed start belongs to a workflow that was ended during the delay, and whose
    /// status has expired or was replaced.
    /// </summary>
    private static bool IsOutdatedStart(TurnContext turn, Workflow? status)
    {
        var createdMs = status?.CreatedAt.ToUnixTimeMilliseconds();
        if (turn.Input.Name != WorkflowMessage.Announced)
        {
            return turn.Input.Step != 0 && turn.Input.Step != createdMs;
        }

        // An earlier release creates the status with the time of the message.
        var sentMs = Math.Max(turn.Input.Step, turn.Event.CreatedMs);
        return status is null
            ? turn.NowMs - sentMs > turn.Host.Records.Retention.TotalMilliseconds
            : createdMs > sentMs;
    }

    /// <summary>Returns whether the message terminates a run that a failed compensation keeps.</summary>
    public static bool GivesUpCompensation(TurnContext turn, Workflow? status) =>
        turn.Input.Kind == WorkflowInputKind.Terminate
        && status is { HasFailedCompensation: true }
        && (turn.Input.Step == 0 || turn.Input.Step == status.CreatedAt.ToUnixTimeMilliseconds());
}
