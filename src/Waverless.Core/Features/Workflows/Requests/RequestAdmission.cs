using Waverless.Events;

namespace Waverless.Workflows;

/// <summary>Keeps repeated requests, and those without room, out of a workflow's history.</summary>
internal static class RequestAdmission
{
    /// <summary>Signals the caller after the request's turn, in case the run has ended.</summary>
    public static void Watch(TurnContext turn)
    {
        if (turn.Input.IsRequest)
        {
            turn.SignalAfterCommit(new RequestEvent(turn.Input.Name, turn.Event.Payload).Id);
        }
    }

    /// <summary>Returns whether a message is a request that the workflow has received before.</summary>
    public static async ValueTask<bool> IsRepeatedAsync(
        TurnContext turn,
        WorkflowJournal journal,
        WorkflowInput input,
        EventRecord message
    ) =>
        input.IsRequest
        && new RequestEvent(input.Name, message.Payload) is var request
        && (IsRecorded(journal, request) || await HasOutcomeAsync(turn, journal.Status, request));

    /// <summary>Returns whether the turn's message is a request that the code must not receive.</summary>
    public static async ValueTask<bool> TryDropAsync(TurnContext turn, WorkflowJournal journal)
    {
        if (!turn.Input.IsRequest || journal.Records.HasRecorded(turn.Cause))
        {
            return false;
        }

        var request = new RequestEvent(turn.Input.Name, turn.Event.Payload);
        if (await HasOutcomeAsync(turn, journal.Status, request))
        {
            return true;
        }

        var (id, isRecorded) = (request.Id, IsRecorded(journal, request));
        var cause =
            isRecorded && journal.History.Exists(item => item.RepliesTo == id)
                ? "its reply has expired. To keep replies longer, raise 'Waverless:JobRetention'."
            : !isRecorded && journal.Records.Bytes >= journal.StoredBytesMax
                ? "the history is full. The workflow must receive its events and call ContinueAsNew."
            : null;
        if (cause is not null)
        {
            RequestOutcome
                .Unanswered(request, journal.Status, cause)
                .WriteTo(turn.Outbox.Batch.Commit, journal.Status, id, turn.Host.Records.Retention);
        }

        return isRecorded || cause is not null;
    }

    /// <summary>Fails a request that arrives after the end, in case its caller misses that end.</summary>
    public static async ValueTask FailLateAsync(TurnContext turn, Workflow? status)
    {
        if (
            turn.Input.IsRequest
            && status is { HasEnded: true }
            && new RequestEvent(turn.Input.Name, turn.Event.Payload) is var request
            && !await HasOutcomeAsync(turn, status, request)
        )
        {
            RequestOutcome
                .Unanswered(request, status, cause: null)
                .WriteTo(turn.Outbox.Batch.Commit, status, request.Id, turn.Host.Records.Retention);
        }
    }

    public static async ValueTask<bool> HasOutcomeAsync(
        TurnContext turn,
        Workflow run,
        RequestEvent request
    ) =>
        await RequestOutcome.ReadAsync(
            new(turn.Host.Engine, turn.Call.Home),
            run,
            request.Id,
            CancellationToken.None
        )
            is not null;

    private static bool IsRecorded(WorkflowJournal journal, RequestEvent request)
    {
        var header = request.Header;
        bool Matches(HistoryItem item) => item.IsRequest && item.Data.Span.StartsWith(header.Span);
        return journal.Lookup.HasRequest(request.Id) || journal.Records.Waiting.Exists(Matches);
    }
}
