using System.Globalization;
using System.Text;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Sets, orders and deletes the delayed messages that end pauses and timeouts.</summary>
internal sealed class WorkflowTimers(TurnContext turn, WorkflowJournal journal)
{
    /// <summary>
    /// Tolerance for clock skew in milliseconds. A workflow's pause counts as over if no more than
    /// this time remains.
    /// </summary>
    private const int ClockSkewMsMax = 1_000;

    /// <summary>Number of other messages after which the search for a timeout gives up.</summary>
    private const int SearchedMax = 1_024;

    /// <summary>Shortest retention of an ended workflow. Its id cannot be used again earlier.</summary>
    private const int RetentionMsMin = 60_000;

    /// <summary>Delay of a timer above which its order with other messages is restored.</summary>
    private const int LateMsMax = 250;

    // Pauses and waits that have ended in this turn, with their due times.
    private List<(long Step, long DueMs)>? _endedPauses;

    // Steps that had ended before they were saved, so that they never got a message.
    private HashSet<long>? _unscheduled;

    // The timers that searches have passed, by their step.
    private Dictionary<long, EventPosition>? _found;

    /// <summary>Tells this workflow's timers from those of earlier workflows with the same id.</summary>
    private string Birth =>
        journal.Status.CreatedAt.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture);

    // The timers of earlier releases have no name.
    public bool IsOfEarlierWorkflow(WorkflowInput timer, EventRecord record) =>
        timer.Name.Length > 0
            ? timer.Name != Birth
            : record.CreatedMs
                <= journal.Status.CreatedAt.ToUnixTimeMilliseconds() - RetentionMsMin;

    /// <summary>
    /// Returns whether the message is a timer that must go to the end of the queue. Messages are ordered
    /// by their commits, so the timer is ahead of the messages that arrived before it was due.
    /// </summary>
    /// <remarks>A message that holds the results of steps after a failed commit keeps its place.</remarks>
    public bool MayOvertake(WorkflowRun run) =>
        turn.Input.Kind == WorkflowInputKind.Timer
        && turn.Host.Source?.Event.Progress is null
        && run.Open.Find(turn.Input.Step) is { IsWait: true } wait
        && turn.Event.CreatedMs < wait.DueMs
        && wait.DueMs <= turn.NowMs
        && (wait.DueMs < turn.NowMs - LateMsMax || turn.Host.Source?.Lane.HasBacklog == true);

    /// <summary>Returns the end of the first wait that was due before a message was sent, or null.</summary>
    public HistoryItem? FindOverdue(WorkflowRun run, WorkflowInput message, EventRecord record) =>
        (message.CarriesEvent ? WorkflowInputKind.Event : message.Kind)
            is WorkflowInputKind.Event
                or WorkflowInputKind.Result
                or WorkflowInputKind.Failure
                or WorkflowInputKind.Timer
        && run is { HasEnded: false, BlockedReason: null }
        && run.Open.NextWait is { } wait
        && wait.DueMs < Math.Min(record.CreatedMs, turn.NowMs)
            ? new HistoryItem(HistoryKind.Fired, wait.Number, turn.NowMs)
            : null;

    /// <summary>
    /// Returns the remaining time of a pause when its timer message arrives. Null if the pause is
    /// over.
    /// </summary>
    /// <remarks>
    /// Only a pause longer than the maximum message delay can have time left. Shorter pauses always
    /// end when the message arrives, even if the clock was set back.
    /// </remarks>
    public TimeSpan? TimeLeft(WorkflowInput timer) =>
        journal.Lookup.FindStep(timer.Step) is { } step
        && step.DueMs - step.TimeMs > MessageLimits.DelayMax.TotalMilliseconds
        && step.DueMs > turn.NowMs + ClockSkewMsMax
            ? TimeSpan.FromMilliseconds(step.DueMs - turn.NowMs)
            : null;

    /// <summary>
    /// Sends the workflow a delayed message that arrives when a pause, a timeout or a retry delay has
    /// elapsed.
    /// </summary>
    public void SchedulePauseEnd(HistoryItem item)
    {
        // item.TimeMs is in the future if the clock was set back after the item was recorded.
        var leftMs = item.DueMs - Math.Max(turn.NowMs, item.TimeMs);
        turn.Outbox.SendSelf(
            new WorkflowInput(WorkflowInputKind.Timer, item.Step, Birth),
            TimeSpan.FromMilliseconds(Math.Max(1, leftMs))
        );
    }

    /// <summary>
    /// Restarts the timers of unfinished pauses when a workflow is retried. The original timer
    /// messages may have been discarded after the workflow ended.
    /// </summary>
    public void RestartPauses(IEnumerable<HistoryItem> items)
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

    /// <summary>Records that a step gets no timer message.</summary>
    public void Omit(long step) => (_unscheduled ??= []).Add(step);

    /// <summary>Records that a step does not need its timer message any more.</summary>
    public void Discard(long step, long dueMs)
    {
        if (dueMs != 0)
        {
            (_endedPauses ??= []).Add((step, dueMs));
        }
    }

    /// <summary>
    /// Adds the deletion of timeouts that are no longer needed to the next commit. A message that is not
    /// found stays, and has no effect when it is due.
    /// </summary>
    public async ValueTask DeleteTimeoutsAsync()
    {
        var pending = _endedPauses
            ?.Where(pause =>
                pause.DueMs > turn.NowMs + ClockSkewMsMax
                && _unscheduled?.Contains(pause.Step) != true
            )
            .Take(WorkflowLimits.MessagesPerCommit);
        foreach (var (step, dueMs) in pending ?? [])
        {
            if (await FindTimerAsync(step, dueMs) is { } position)
            {
                turn.Outbox.Batch.Commit.Complete(
                    Encoding.UTF8.GetBytes(turn.Address.Function),
                    EventState.Delayed,
                    position
                );
            }
        }
    }

    // The message is due slightly after the step, because its delay counts from its commit.
    private async ValueTask<EventPosition?> FindTimerAsync(long step, long dueMs)
    {
        var query = new EventQuery(turn.Address.Function, EventState.Delayed);
        var after = new EventPosition(dueMs, 0, 0, 0);
        for (
            var limit = 1;
            limit <= SearchedMax && after.DueMs <= dueMs + ClockSkewMsMax;
            limit *= 4
        )
        {
            if (Known() is not null)
            {
                break;
            }

            var page = await turn.Host.Engine.ReadEventsAsync(
                turn.Call.Home,
                query,
                after,
                limit,
                turn.StoppingToken
            );
            foreach (var stored in page)
            {
                after = stored.Position;
                if (
                    EventRecord.Decode(stored.Record.Span) is { } record
                    && record.OrderingKey.Span.SequenceEqual(turn.Event.OrderingKey.Span)
                    && WorkflowInput.Of(record) is { Kind: WorkflowInputKind.Timer } timer
                )
                {
                    (_found ??= []).TryAdd(timer.Step, stored.Position);
                }
            }

            if (query.IsLast(page, limit))
            {
                break;
            }
        }

        return Known();

        EventPosition? Known() =>
            _found?.TryGetValue(step, out var at) == true && at.DueMs >= dueMs ? at : null;
    }
}
