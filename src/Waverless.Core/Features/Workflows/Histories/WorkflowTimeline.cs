using System.Text;
using Waverless.Invocations;

namespace Waverless.Workflows;

/// <summary>Converts the history of a workflow to the steps and events that users see.</summary>
internal sealed class WorkflowTimeline
{
    private const string RefusedText = "The step was cancelled before it began.";

    private readonly List<WorkflowStep> _steps = [];

    // _stepIndexes maps each step number to its index in _steps. _waits has the indexes of the waits
    // for each event, from the newest to the oldest. Some of them have timed out.
    private readonly Dictionary<long, int> _stepIndexes = [];
    private readonly Dictionary<string, PriorityQueue<int, (int, int)>> _waits = [];

    // For each event name, the number of events that have arrived but that no step has consumed yet.
    private readonly Dictionary<string, int> _unread = new(StringComparer.Ordinal);
    private readonly HashSet<long> _returned = [];
    private int _inputs;
    private long _lastStep;
    private bool _isCancelled;
    private int _createdGuids;
    private int _takenGuids;

    /// <summary>Returns the steps and events of a history, in order.</summary>
    public static IReadOnlyList<WorkflowStep> Of(IEnumerable<HistoryItem> history)
    {
        var timeline = new WorkflowTimeline();
        foreach (var item in history)
        {
            timeline.Add(item);
        }

        foreach (var first in timeline.FindCompletedCompensations())
        {
            timeline.Change([first.Number], step => step with { HasUndone = true });
            timeline.Change(first.Undoes!.Steps, step => step with { IsUndone = true });
        }

        return timeline._steps;
    }

    /// <summary>Returns the first step of each compensation that has completed.</summary>
    private List<WorkflowStep> FindCompletedCompensations()
    {
        List<WorkflowStep> completed = [];
        var canFail = false;
        foreach (var step in _steps.Where(step => step.Number != 0))
        {
            if (step.Undoes is not null)
            {
                completed.Add(step);
                canFail = !_returned.Contains(step.Number);
            }

            if (canFail && !step.HasSucceeded)
            {
                completed.RemoveAt(completed.Count - 1);
                canFail = false;
            }
        }

        return completed;
    }

    private void Change(IEnumerable<long> numbers, Func<WorkflowStep, WorkflowStep> change)
    {
        foreach (var number in numbers)
        {
            if (_stepIndexes.TryGetValue(number, out var place))
            {
                _steps[place] = change(_steps[place]);
            }
        }
    }

    private void Add(HistoryItem item)
    {
        _inputs += item.IsStep ? 0 : 1;
        _lastStep = item.IsStep ? item.Step : _lastStep;
        if (item.IsStep || item.Step == 0)
        {
            EndWaits(item);
            _stepIndexes[item.Step] = _steps.Count;
            _steps.Add(
                TakesGuids(item) ? CreateStep(item) with { HasIds = true } : CreateStep(item)
            );
            if (item.Kind == HistoryKind.Wait)
            {
                BeginWait(item);
            }
        }
        else if (_stepIndexes.TryGetValue(item.Step, out var place))
        {
            _steps[place] = WithDoubts(With(_steps[place], item), item);
        }

        _returned.UnionWith(item.Returned);
        foreach (var (kind, name) in item.Refused)
        {
            var step = CreateStep(new(kind, 0, item.TimeMs) { Name = name });
            _steps.Add(step with { EndedAt = step.StartedAt, Error = RefusedText });
        }
    }

    /// <summary>Returns whether ids from <c>NewGuid</c> belong to an item.</summary>
    private bool TakesGuids(HistoryItem item)
    {
        _createdGuids = Math.Max(_createdGuids, item.Guids);
        var takes = item is { HasEffects: true, IsOutput: false } && _createdGuids > _takenGuids;
        _takenGuids = takes ? _createdGuids : _takenGuids;
        return takes;
    }

    private static WorkflowStep WithDoubts(WorkflowStep step, HistoryItem outcome) =>
        outcome is { Doubt: Doubt.None, HasReadKey: false }
            ? step
            : step with
            {
                IsInDoubt = step.IsInDoubt || outcome.Doubt != Doubt.None,
                HasIds = step.HasIds || outcome.HasReadKey || outcome.Doubt == Doubt.Lost,
            };

    private void BeginWait(HistoryItem wait)
    {
        if (_unread.GetValueOrDefault(wait.Name) > 0)
        {
            _unread[wait.Name]--;
            End(_steps.Count - 1, wait);
        }
        else
        {
            var waits = _waits.GetValueOrDefault(wait.Name) ?? (_waits[wait.Name] = new());
            waits.Enqueue(_steps.Count - 1, (-_inputs, _steps.Count));
        }
    }

    private int? TakeWait(string name)
    {
        while (_waits.TryGetValue(name, out var waits) && waits.TryDequeue(out var place, out _))
        {
            if (_steps[place].EndedAt is null)
            {
                return place;
            }
        }

        return null;
    }

    /// <summary>
    /// Applies an event or a cancellation from the workflow's history. An event ends a step that
    /// waits for it. A cancellation ends the steps that it interrupts.
    /// </summary>
    private void EndWaits(HistoryItem input)
    {
        if (input is { Kind: HistoryKind.Raised, Type: not HistoryItem.Rejected })
        {
            if (TakeWait(input.Name) is { } newest)
            {
                End(newest, input);
            }
            else
            {
                _unread[input.Name] = _unread.GetValueOrDefault(input.Name) + 1;
            }
        }
        else if (input.Kind is HistoryKind.Cancelled or HistoryKind.Abandoned && !_isCancelled)
        {
            _isCancelled = true;
            _waits.Clear();
            for (var place = 0; place < _steps.Count; place++)
            {
                if (_steps[place] is { EndedAt: null, Kind: not "call" })
                {
                    End(place, input);
                }
            }
        }
    }

    private void End(int place, HistoryItem cause) =>
        _steps[place] = _steps[place] with { EndedAt = Time(cause.TimeMs) };

    private static WorkflowStep CreateStep(HistoryItem item) =>
        new()
        {
            Number = item.Step,
            Kind = item.Kind switch
            {
                HistoryKind.Started => "start",
                HistoryKind.Raised => "event",
                HistoryKind.Cancelled or HistoryKind.Abandoned => "cancel",
                var other => other.ToString().ToLowerInvariant(),
            },
            Name = item.Kind
                is HistoryKind.Started
                    or HistoryKind.Cancelled
                    or HistoryKind.Abandoned
                ? ""
                : item.Name,
            Child = item.Child is { } child ? WorkflowIds.Local(child) : null,
            StartedAt = Time(item.TimeMs),
            EndedAt = item.IsInstant || !item.IsStep ? Time(item.TimeMs) : null,
            DueAt = item.DueMs == 0 ? null : Time(item.DueMs),
            StoredChild = item.Child,
            Undoes = item.Undoes,
            HasEffects = item is { HasEffects: true, IsOutput: false },
            FailedAfter = item.IsRejected ? item.Step : 0,
            Input =
                item.IsRejected ? default
                : item.Kind == HistoryKind.Raised ? OutsideEvents.Unmark(item.Data)
                : item.Data,
            Error =
                item.IsRejected ? Encoding.UTF8.GetString(item.Data.Span)
                : item.Type == HistoryItem.Rejected
                    ? "The event was ignored, because its data is unreadable."
                : null,
        };

    private WorkflowStep With(WorkflowStep step, HistoryItem item) =>
        item.Kind switch
        {
            HistoryKind.Completed => step with
            {
                EndedAt = Time(item.TimeMs),
                Error = null,
                StackTrace = null,
                Result = item.Data,
                Head = ResponseHead.Split(item.Type).Head,
                FailedAfter =
                    WorkflowJson.ResultOf(default, item.Type).HttpStatus < 400 ? 0 : _lastStep,
            },
            HistoryKind.Failed => step with
            {
                EndedAt = Time(item.TimeMs),
                FailedAttempts = step.FailedAttempts + (item.Name == HistoryItem.Stopped ? 0 : 1),
                FailedAfter = item.Name == HistoryItem.Stopped ? 0 : _lastStep,
                Error = Encoding.UTF8.GetString(item.Data.Span),
                StackTrace = StackTraceOf(step, item),
            },
            HistoryKind.Retrying when item is { IsDeferral: true, Data.IsEmpty: true } => step with
            {
                DueAt = Time(item.DueMs),
            },
            HistoryKind.Retrying => step with
            {
                FailedAttempts = step.FailedAttempts + (item.IsDeferral ? 0 : 1),
                Error = Encoding.UTF8.GetString(item.Data.Span),
                StackTrace = StackTraceOf(step, item),
                DueAt = Time(item.DueMs),
            },
            HistoryKind.Fired when step.Kind != "step" => step with { EndedAt = Time(item.TimeMs) },
            _ => step,
        };

    // An attempt that repeats the previous error is stored without its stack trace.
    private static string? StackTraceOf(WorkflowStep step, HistoryItem error) =>
        error.StackTrace
        ?? (Encoding.UTF8.GetString(error.Data.Span) == step.Error ? step.StackTrace : null);

    private static DateTimeOffset Time(long ms) => DateTimeOffset.FromUnixTimeMilliseconds(ms);
}
