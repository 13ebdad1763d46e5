using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>The requests without a reply at the end of a history.</summary>
/// <param name="ended">Status of the run at that end.</param>
/// <param name="requests">The requests.</param>
internal sealed class UnansweredRequests(Workflow ended, List<RequestEvent> requests)
{
    private const int FailuresPerCommit = 1_000;

    /// <summary>Returns null if there are neither requests nor waiting inputs.</summary>
    public static UnansweredRequests? Find(WorkflowJournal journal)
    {
        if (!journal.History.Exists(item => item.IsRequest) && journal.Records.Waiting is [])
        {
            return null;
        }

        var replied = journal.History.Select(item => item.RepliesTo).ToHashSet();
        var all = RequestsIn(journal.History.Concat(journal.Records.Waiting));
        return new(journal.Status, [.. all.Where(request => !replied.Contains(request.Id))]);
    }

    /// <summary>Fails the requests that the next history has not taken over.</summary>
    public async ValueTask FailAsync(TurnContext turn, WorkflowJournal journal)
    {
        var kept = RequestsIn(journal.Status.HasEnded ? [] : journal.Records.Waiting)
            .Select(request => request.Id)
            .ToHashSet();
        var cause = ended.HasEnded
            ? null
            : "the workflow received it and then called ContinueAsNew.";
        foreach (var request in requests.Where(request => kept.Contains(request.Id)))
        {
            // A failure from before a retry is ignored only as long as this history lasts.
            var store = new RecordReader(turn.Host.Engine, turn.Call.Home);
            var past = ended with { State = WorkflowState.Failed };
            if (
                (await RequestOutcome.ReadAsync(store, past, request.Id, default))?.Ended
                == RequestOutcome.HistoryOf(ended)
            )
            {
                turn.Outbox.Batch.Commit.Delete(
                    RequestOutcome.KeyOf(ended, request.Id),
                    KeyArea.System
                );
            }
        }

        var lost = requests.Where(request => !kept.Contains(request.Id));
        foreach (var (index, chunk) in lost.Chunk(FailuresPerCommit).Index())
        {
            // Callers ignore the failures until the end is committed, so further chunks can precede it.
            var commit = index == 0 ? turn.Outbox.Batch.Commit : new Commit();
            foreach (var request in chunk)
            {
                // A retry of the workflow removes replies from the history, but their outcomes stay.
                if (
                    !await RequestAdmission.HasOutcomeAsync(
                        turn,
                        ended with
                        {
                            State = WorkflowState.Running,
                        },
                        request
                    )
                )
                {
                    var failure = RequestOutcome.Unanswered(request, ended, cause) with
                    {
                        Ended = RequestOutcome.HistoryOf(ended),
                    };
                    failure.WriteTo(commit, ended, request.Id, turn.Host.Records.Retention);
                    turn.SignalAfterCommit(request.Id);
                }
            }

            if (index > 0 && commit.OperationCount > 0)
            {
                await turn.Host.TryCommitAsync(turn.Call.Home, commit);
            }
        }
    }

    private static IEnumerable<RequestEvent> RequestsIn(IEnumerable<HistoryItem> items) =>
        items.Where(item => item.IsRequest).Select(item => new RequestEvent(item.Name, item.Data));
}
