using System.Collections.Concurrent;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Cluster.Updates;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Messaging;

namespace Waverless.Cluster.Routing;

/// <summary>
/// Commits the database transactions of functions whose partition is on another node. Thread-safe.
/// </summary>
/// <remarks>
/// The owner checks the commit and sends it back, and this node stores it in the transaction. Neither message
/// is repeated once it may have arrived.
/// </remarks>
internal sealed class OpenTransactions(
    RemotePartitions remote,
    OwnerClient client,
    ClusterApps apps,
    ISharedLog log,
    ulong bootId
)
{
    // The caller that removes an entry decides whether its transaction is written or abandoned.
    private readonly ConcurrentDictionary<ulong, Entry> _open = new();
    private ulong _lastId = bootId >> 1;

    public void Serve(PeerRequests requests) =>
        requests.OnRequest(ClusterMessages.TransactionWrite, TransactionWrite.Parser, WriteAsync);

    /// <inheritdoc cref="RemotePartitions.CommitAsync"/>
    public async ValueTask<CommitResult?> CommitAsync(
        PartitionId p,
        Commit commit,
        string version,
        CancellationToken ct
    )
    {
        var owner = client.Owners.OwnerOf(p);
        if (commit.MovableFunction is { } function && !apps.Lacks(owner, function.Address))
        {
            return CommitResult.Rejected(
                CommitRejection.Unavailable,
                $"Node {owner} owns {p}, and the function must run there. Nothing was written; try again."
            );
        }

        if (commit.Transaction!.IsQueued)
        {
            // The owner expects the rows to be locked, so the statements must run first.
            return CommitResult.Rejected(
                CommitRejection.TransactionFailed,
                $"Node {owner} owns {p}."
            );
        }

        var id = Interlocked.Increment(ref _lastId);
        var entry = _open[id] = new Entry(p, commit.Transaction!);
        CommitResult? result;
        LogOutcome? outcome;
        try
        {
            result = await remote.CommitAsync(p, commit, version, commit.IsRoot, ct, id);
        }
        finally
        {
            outcome = _open.TryRemove(id, out _) ? null : await entry.Outcome.Task;
        }

        if (result is not { Status: CommitStatus.Unknown } doubt)
        {
            return result;
        }

        // TransactionFailed proves nothing here: the owner may have moved the staged commit to the log
        // before this node looked for it.
        return outcome switch
        {
            null or LogOutcome.NotOwner => CommitResult.Rejected(
                CommitRejection.Unavailable,
                $"Nothing was written; try again. {doubt.Reason}",
                doubt.Code
            ),
            LogOutcome.Written when await WaitUntilAppliedAsync(p, id) => new CommitResult(
                CommitStatus.Committed,
                default
            ),
            _ => doubt,
        };
    }

    /// <summary>Waits until reads see a durable commit. Returns false if no owner has responded.</summary>
    private async ValueTask<bool> WaitUntilAppliedAsync(PartitionId p, ulong id)
    {
        var response = await client.RequestAsync(
            p,
            ClusterMessages.TransactionWait,
            target => new CommitRequest { Target = target, Transaction = id },
            CommitReply.Parser,
            CancellationToken.None,
            mayRepeat: true
        );

        // A new owner applies all durable commits before it serves a read.
        return response.Reply is not null || response.IsLocal;
    }

    private async ValueTask<TransportReply> WriteAsync(
        NodeId from,
        TransactionWrite write,
        TimeSpan? timeout,
        CancellationToken ct
    )
    {
        if (!_open.TryRemove(write.Transaction, out var entry))
        {
            return PeerCodec.Refuse(Refusal.Types.Code.NotReady, "The transaction has ended.");
        }

        var outcome = LogOutcome.Unknown;
        try
        {
            var head = new LogHead(entry.Partition, write.Log, write.Epoch, 0, write.Before)
            {
                Position = write.Position,
            };
            outcome = write.HasTicket
                ? await ((IStagingLog)log).StageAsync(
                    head,
                    new StagedCommit(write.Ticket, write.Data.ToByteArray()),
                    entry.Transaction
                )
                : await log.AppendAsync(
                    head,
                    write.Before,
                    write.Revision,
                    write.Data.Memory,
                    entry.Transaction
                );
            return PeerCodec.Reply(new TransactionWriteReply { Outcome = (uint)outcome });
        }
        finally
        {
            entry.Outcome.SetResult(outcome);
        }
    }

    private sealed record Entry(PartitionId Partition, IExternalTransaction Transaction)
    {
        public TaskCompletionSource<LogOutcome> Outcome { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
