using System.Globalization;
using Waverless.Events;
using Waverless.Jobs;

namespace Waverless.Workflows;

/// <content>
/// Receives the messages that wait behind this turn's message. Without this, a workflow would notice
/// neither a cancellation nor a timer until all its steps had ended.
/// </content>
internal sealed partial class WorkflowTurn
{
    // Messages that this turn has received, by the position of their input in the history.
    private readonly Dictionary<int, PendingEvent> _taken = [];
    private readonly HashSet<EventId> _seen = [];

    // Messages that the next commit completes.
    private readonly List<PendingEvent> _completed = [];
    private volatile bool _hasMessages = true;

    // Reason of a termination that has arrived. Null if there is none.
    private ReadOnlyMemory<byte>? _termination;

    /// <summary>
    /// Inputs that this turn has added since its last checkpoint. If the commit fails, the next attempt
    /// passes them to the code again, so that finished steps do not run again.
    /// </summary>
    private readonly List<Input> _progress = [];

    private async ValueTask TakeMessagesAsync()
    {
        // A message can arrive on another thread at any time. Clearing the flag must not lose it.
        if (
            !Interlocked.Exchange(ref _hasMessages, false)
            || _host.Source is not var (lane, running)
        )
        {
            return;
        }

        // Timers come last, because their place in the queue is that of the commit that set them.
        foreach (
            var waiting in lane.Watch(running, OnMessage)
                .OrderBy(one => one.State == EventState.Delayed)
        )
        {
            if (
                waiting.IsConsumed
                || WorkflowInput.Of(waiting.Record) is not { } message
                || !_seen.Add(waiting.Id)
                || _records.HasRecorded(waiting.Id.ToString())
            )
            {
                continue;
            }

            while (FindOverdue(message, waiting.Record) is { } fired)
            {
                await AcceptAsync(fired, null);
            }

            if (IsEnding || message.Kind == WorkflowInputKind.Rewind)
            {
                // The later messages concern the workflow's next state.
                lane.Unwatch(running);
                return;
            }

            if (message.Kind == WorkflowInputKind.Terminate)
            {
                _termination = waiting.Record.Payload;
            }
            else if (InputOf(message, waiting.Record) is { } item)
            {
                await AcceptAsync(item, waiting);
            }
        }
    }

    /// <summary>
    /// Returns the input that a waiting message contains. Null if its own turn must handle it.
    /// </summary>
    private HistoryItem? InputOf(WorkflowInput message, EventRecord record)
    {
        var isUsable = message.Kind switch
        {
            WorkflowInputKind.Cancel => _run.CanBeCancelled,
            _ when Math.Max(_run.Bytes, _records.Bytes) >= WorkflowLimits.HistoryBytesMax => false,
            WorkflowInputKind.Event => true,
            WorkflowInputKind.Result or WorkflowInputKind.Failure => _run.IsOpen(message.Step),
            WorkflowInputKind.Timer => _run.IsOpen(message.Step)
                && !IsOfEarlierWorkflow(message, record)
                && TimeLeft(message) is null,
            _ => false,
        };
        var item = isUsable ? ToHistoryItem(message, record.Payload) : null;
        return item is { Kind: HistoryKind.Cancelled } && _running.Count > 0
            ? item with
            {
                Type = string.Join(
                    ',',
                    _running.Keys.Select(step => step.ToString(CultureInfo.InvariantCulture))
                ),
            }
            : item;
    }

    /// <summary>Passes the outcome of a step, or the input of a waiting message, to the code.</summary>
    private ValueTask AcceptAsync(HistoryItem item, PendingEvent? message)
    {
        Remember(new Input(_history.Count, item, message));
        _mustSave = true;
        if (message is not null)
        {
            _taken.Add(_history.Count, message);
            _seen.Add(message.Id);
            _isStatusOutdated = true;
        }

        return DeliverAsync(item);
    }

    private void Remember(Input added)
    {
        _progress.Add(added);
        _host.Source?.Event.Progress = _progress;
    }

    /// <summary>Repeats the inputs that an earlier attempt could not commit.</summary>
    private async ValueTask RestoreProgressAsync()
    {
        if (_host.Source?.Event.Progress is not List<Input> earlier)
        {
            return;
        }

        IsReplaying = true;
        foreach (var (position, item, message) in earlier)
        {
            if (position > _history.Count || IsEnding)
            {
                break;
            }

            if (!(position < _history.Count) && (item.Step == 0 || _run.IsOpen(item.Step)))
            {
                await AcceptAsync(item, message);
            }
        }

        IsReplaying = false;
    }

    private Task OnMessage()
    {
        _hasMessages = true;
        Signal();
        return Task.CompletedTask;
    }

    /// <param name="Position">
    /// Index of the input in the history. Null for a step that ended after the commit had failed.
    /// </param>
    /// <param name="Item">The input.</param>
    /// <param name="Message">The message that contained the input. Null for the outcome of a step.</param>
    private sealed record Input(int? Position, HistoryItem Item, PendingEvent? Message);
}
