using Google.Protobuf;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Kv;
using Waverless.Kv.Logs;

namespace Waverless.Cluster.Routing;

/// <summary>
/// Represents, on the owner of a partition, one of the <see cref="OpenTransactions"/> of another node.
/// </summary>
internal sealed class RemoteTransaction(PeerClient peers, NodeId runner, ulong id)
    : IExternalTransaction
{
    // Why the other node has reported no outcome. Null if it has.
    private string? _error;

    public TransactionFailure? Failure => null;

    /// <summary>False, so that even an idle partition stages the commit instead of waiting for it.</summary>
    public bool IsChecked => false;

    public bool IsIndependent { get; set; }

    /// <summary>Lets the other node append a log entry. See <see cref="WriteAsync"/>.</summary>
    public ValueTask<LogOutcome> AppendAsync(
        LogHead head,
        ulong before,
        ulong revision,
        ReadOnlyMemory<byte> records
    ) =>
        WriteAsync(
            head,
            new TransactionWrite
            {
                Before = before,
                Revision = revision,
                Position = head.Position,
                Data = UnsafeByteOperations.UnsafeWrap(records),
            }
        );

    /// <summary>Lets the other node store a commit in its transaction, and commit the transaction.</summary>
    /// <param name="head">The partition's log.</param>
    /// <param name="write">The staged commit or the log entry.</param>
    /// <returns>The outcome. If it is unknown, the transaction can still commit later.</returns>
    public async ValueTask<LogOutcome> WriteAsync(LogHead head, TransactionWrite write)
    {
        (write.Transaction, write.Log, write.Epoch) = (id, head.Id, head.Epoch);
        var response = await peers.RequestAsync(
            runner,
            ClusterMessages.TransactionWrite,
            write,
            TransactionWriteReply.Parser,
            peers.Deadlines.CommitTimeout + ClusterDeadlines.TimeToSend(write.Data.Length),
            CancellationToken.None
        );
        if (response.Reply is { Outcome: not (uint)LogOutcome.Unknown } reply)
        {
            return (LogOutcome)reply.Outcome;
        }

        _error =
            response.Error?.Message ?? response.Refusal?.Message ?? "The database did not respond.";
        return
            response
                is { Error.MayHaveBegun: false }
                    or { Refusal.Code: Refusal.Types.Code.NotReady }
            ? LogOutcome.TransactionFailed
            : LogOutcome.Unknown;
    }

    /// <summary>Returns the result for the other node. A lost message is no error of the function.</summary>
    public CommitResult ResultOf(in CommitResult result) =>
        result.Rejection == CommitRejection.TransactionFailed && _error is not null
            ? CommitResult.Rejected(
                CommitRejection.Unavailable,
                $"The database transaction on node {runner} was cancelled, and nothing was written. {_error}"
            )
            : result;
}
