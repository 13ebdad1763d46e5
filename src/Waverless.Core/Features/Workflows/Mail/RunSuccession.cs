using System.Text;
using Waverless.Events;

namespace Waverless.Workflows;

/// <summary>Decides what becomes of the events that a run has not read when its code ends.</summary>
/// <remarks>
/// The result is the same as if the unread requests had arrived after the end: the first start begins a run,
/// which gets the later events, and a cancellation ends the requests before it. Each event begins at most
/// one run, so code that never reads an event does not restart endlessly.
/// </remarks>
internal sealed class RunSuccession
{
    public RunSuccession(WorkflowJournal journal, WorkflowRun run)
    {
        Left =
        [
            .. run.Unread.Union<HistoryItem>(
                journal.History.Where(IsUnreadable),
                ReferenceEqualityComparer.Instance
            ),
        ];
        if (!Left.Exists(item => item.NextStart is not null || IsRestart(item)))
        {
            return;
        }

        var cancellation = journal.History.FindLastIndex(item =>
            item.Kind == HistoryKind.Cancelled
        );
        var later = journal
            .History.Skip(cancellation + 1)
            .Intersect<HistoryItem>(Left, ReferenceEqualityComparer.Instance)
            .ToList();

        Carried =
        [
            .. later
                .Where(item => !IsUnreadable(item))
                .SkipWhile(item =>
                    !(item.NextStart is { IsUsed: false } || (IsRestart(item) && cancellation >= 0))
                ),
        ];
        if (run.Compensations.HasFailed)
        {
            // The ended run keeps its id, so the requests for the next run become dead letters.
            Refused = Carried.Find(IsRestart);
            Carried = [];
            Left.RemoveAll(IsRestart);
        }

        Left = [.. Left.Except<HistoryItem>(Carried, ReferenceEqualityComparer.Instance)];
    }

    /// <summary>The inputs that end with the run.</summary>
    public List<HistoryItem> Left { get; }

    /// <summary>The request that begins the next run, and the later ones. Empty if no run follows.</summary>
    public List<HistoryItem> Carried { get; } = [];

    /// <summary>A restart that cannot follow, because a compensation has failed. Null if none.</summary>
    public HistoryItem? Refused { get; }

    /// <summary>The inputs that <c>ContinueAsNew</c> keeps, with the carried ones last.</summary>
    public IEnumerable<HistoryItem> Continued =>
        Left.Where(item => !IsUnreadable(item)).Concat(Carried);

    /// <summary>The start of the next run. Null if no run follows.</summary>
    public NextStart? Start =>
        Carried is [var first, ..] ? first.NextStart ?? new(first.Data, first.Type!) : null;

    /// <summary>The events of the next run.</summary>
    public IEnumerable<HistoryItem> Events =>
        Carried
            .Select((item, index) => index == 0 ? MarkUsed(item) : item)
            .Where(item => !IsRestart(item));

    public static string DescribeRefusal(string id) =>
        $"The workflow '{id}' was not restarted, because a compensation of its last run has failed. "
        + "Retry or terminate that run, and replay this message when the run has ended.";

    public static bool IsRestart(HistoryItem item) => item.Name == HistoryItem.Restart;

    /// <summary>Records that an event has begun a run.</summary>
    public static HistoryItem MarkUsed(HistoryItem item) =>
        item.NextStart is { } start ? item with { NextStart = start with { IsUsed = true } } : item;

    /// <summary>Converts a restart that carries an event to an event that carries the start.</summary>
    public static HistoryItem ToEvent(
        WorkflowJournal journal,
        long nowMs,
        WorkflowInput input,
        EventRecord message
    )
    {
        var (name, data) = input.ReadEvent();
        var context = message.Context.Baggage.Tenant is { } tenant
            ? (message.Context with { FairnessKey = null }).OrImplied(tenant)
            : message.Context;
        var status = new Workflow
        {
            Id = "",
            Function = default,
            CreatedAt = DateTimeOffset.UnixEpoch,
            ChangedAt = DateTimeOffset.UnixEpoch,
            Context = context.For(journal.Status.Key),
        };
        var raised = new WorkflowInput(WorkflowInputKind.Event, Name: name);
        return TurnInputs.ToHistoryItem(journal, nowMs, raised, data)! with
        {
            NextStart = new(message.Payload, Encoding.UTF8.GetString(WorkflowJson.Write(status))),
        };
    }

    /// <summary>Returns whether the turn's restart carries an event for a run with another start.</summary>
    public static bool Joins(TurnContext turn, WorkflowJournal journal) =>
        turn.Input.CarriesEvent
        && journal.Status is { HasEnded: false } status
        && (
            status.IsReserved
            || (journal.HasStarted && status.WaitsFor is not [WorkflowRecords.Restarting])
        );

    public static Workflow StatusOf(TurnContext turn, NextStart start) =>
        WorkflowJson.Read(turn.Address, turn.Id, Encoding.UTF8.GetBytes(start.Status))!;

    public static bool IsUnreadable(HistoryItem item) =>
        item is { Kind: HistoryKind.Raised, Type: HistoryItem.Rejected };
}
