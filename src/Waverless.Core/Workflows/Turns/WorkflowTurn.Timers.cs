using System.Globalization;
using System.Text;
using Waverless.Events;
using Waverless.Jobs;

namespace Waverless.Workflows;

/// <content>Sets and deletes the delayed messages that end pauses and timeouts.</content>
internal sealed partial class WorkflowTurn
{
    /// <summary>Number of other messages after which the search for a timeout gives up.</summary>
    private const int SearchedMax = 1_024;

    /// <summary>Shortest retention of an ended workflow. Its id cannot be used again earlier.</summary>
    private const int RetentionMsMin = 60_000;

    /// <summary>Delay of a timer above which its order with other messages is restored.</summary>
    private const int LateMsMax = 250;

    // Pauses and waits that have ended in this turn, with their due times.
    private readonly List<(long Step, long DueMs)> _endedPauses = [];

    // Steps that had ended before they were saved, so that they never got a message.
    private readonly HashSet<long> _unscheduled = [];

    /// <summary>Tells this workflow's timers from those of earlier workflows with the same id.</summary>
    private string Birth =>
        _status.CreatedAt.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture);

    // The timers of earlier releases have no name.
    private bool IsOfEarlierWorkflow(WorkflowInput timer, EventRecord record) =>
        timer.Name.Length > 0
            ? timer.Name != Birth
            : record.CreatedMs <= _status.CreatedAt.ToUnixTimeMilliseconds() - RetentionMsMin;

    /// <summary>
    /// Returns whether the message is a timer that must go to the end of the queue. Messages are ordered
    /// by their commits, so the timer is ahead of the messages that arrived before it was due.
    /// </summary>
    /// <remarks>A message that holds the results of steps after a failed commit keeps its place.</remarks>
    private bool MayOvertake() =>
        input.Kind == WorkflowInputKind.Timer
        && _host.Source?.Event.Progress is null
        && _run.FindOpen(input.Step) is { IsWait: true } wait
        && _call.Event!.CreatedMs < wait.DueMs
        && wait.DueMs <= NowMs
        && (wait.DueMs < NowMs - LateMsMax || _host.Source?.Lane.HasBacklog == true);

    /// <summary>Returns the end of the first wait that was due before a message was sent, or null.</summary>
    private HistoryItem? FindOverdue(WorkflowInput message, EventRecord record) =>
        message.Kind
            is WorkflowInputKind.Event
                or WorkflowInputKind.Result
                or WorkflowInputKind.Failure
                or WorkflowInputKind.Timer
        && !IsEnding
        && _run.NextWait is { } wait
        && wait.DueMs < Math.Min(record.CreatedMs, NowMs) - LateMsMax
            ? new HistoryItem(HistoryKind.Fired, wait.Number, NowMs)
            : null;

    /// <summary>Ends the waits that were due before this turn's message was sent, in order.</summary>
    private async ValueTask EndOverdueWaitsAsync()
    {
        while (_records.Waiting.Count == 0 && FindOverdue(input, _call.Event!) is { } fired)
        {
            Add(fired);

            // With the message as their cause, these items would mark the message as received.
            while (!Save($"due-{fired.Step}"))
            {
                await CheckpointAsync();
            }

            _mustSave = true;
        }
    }

    /// <summary>
    /// Sends the workflow a delayed message that arrives when a pause, a timeout or a retry delay has
    /// elapsed.
    /// </summary>
    private void SchedulePauseEnd(HistoryItem item)
    {
        // item.TimeMs is in the future if the clock was set back after the item was recorded.
        var leftMs = item.DueMs - Math.Max(NowMs, item.TimeMs);
        SendSelf(
            new WorkflowInput(WorkflowInputKind.Timer, item.Step, Birth),
            TimeSpan.FromMilliseconds(Math.Max(1, leftMs))
        );
    }

    /// <summary>
    /// Adds the deletion of timeouts that are no longer needed to the next commit. A message that is not
    /// found stays, and has no effect when it is due.
    /// </summary>
    private async ValueTask DeleteTimeoutsAsync()
    {
        if (_run is { HasEnded: true })
        {
            _endedPauses.AddRange(_run.Open.Select(step => (step.Number, step.Item.DueMs)));
        }

        var pending = _endedPauses
            .Where(pause =>
                pause.DueMs > NowMs + ClockSkewMsMax && !_unscheduled.Contains(pause.Step)
            )
            .Take(WorkflowLimits.MessagesPerCommit);
        foreach (var (step, dueMs) in pending)
        {
            if (await FindTimerAsync(step, dueMs) is { } position)
            {
                _batch.Commit.Complete(
                    Encoding.UTF8.GetBytes(Address.Function),
                    EventState.Delayed,
                    position
                );
            }
        }
    }

    // The message is due slightly after the step, because its delay counts from its commit.
    private async ValueTask<EventPosition?> FindTimerAsync(long step, long dueMs)
    {
        var query = new EventQuery(Address.Function, EventState.Delayed);
        var after = new EventPosition(dueMs, 0, 0, 0);
        for (
            var limit = 1;
            limit <= SearchedMax && after.DueMs <= dueMs + ClockSkewMsMax;
            limit *= 4
        )
        {
            var page = await _host.Engine.ReadEventsAsync(
                _call.Home,
                query,
                after,
                limit,
                StoppingToken
            );
            foreach (var stored in page)
            {
                after = stored.Position;
                if (
                    EventRecord.Decode(stored.Record.Span) is { } record
                    && record.OrderingKey.Span.SequenceEqual(_call.Event!.OrderingKey.Span)
                    && WorkflowInput.Of(record) is { Kind: WorkflowInputKind.Timer } timer
                    && timer.Step == step
                )
                {
                    return stored.Position;
                }
            }

            if (query.IsLast(page, limit))
            {
                break;
            }
        }

        return null;
    }
}
