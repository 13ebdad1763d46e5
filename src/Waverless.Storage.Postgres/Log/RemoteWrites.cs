using Google.Protobuf;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Routing;
using Waverless.Kv.Logs;

namespace Waverless.Storage.Postgres.Log;

/// <summary>Stores the commits of this node's partitions in the transactions of other nodes.</summary>
internal static class RemoteWrites
{
    /// <summary>Stages a commit. Without a response, finds the staged row or cancels the ticket.</summary>
    public static async ValueTask<LogOutcome> StageAsync(
        this RemoteTransaction within,
        LogHead head,
        StagedCommit commit,
        LogResolver resolver,
        ConfirmedRevisions confirmed
    )
    {
        // The function may have read commits that a promoted standby lacks. Its own statement cannot check
        // this, because the last entry can be newer than the transaction's snapshot.
        var refusal = await resolver
            .ResolveRefusalAsync(head, confirmed.RevisionOf(head))
            .ConfigureAwait(false);
        if (refusal is LogOutcome.NotOwner or LogOutcome.HistoryLost or LogOutcome.Unknown)
        {
            return refusal;
        }

        var write = new TransactionWrite
        {
            Ticket = commit.Ticket,
            Data = UnsafeByteOperations.UnsafeWrap(commit.Encoded),
        };
        var outcome = await within.WriteAsync(head, write).ConfigureAwait(false);
        return outcome == LogOutcome.Unknown
            ? await resolver.ResolveTicketAsync(head, commit.Ticket).ConfigureAwait(false)
            : outcome;
    }
}
