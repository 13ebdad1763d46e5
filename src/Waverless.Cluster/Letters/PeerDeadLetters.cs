using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Events;
using Waverless.Kv;
using Action = Waverless.Cluster.Messages.Wire.DeadLetterRequest.Types.Action;

namespace Waverless.Cluster.Letters;

/// <summary>
/// The dead letters that another node stores. If the node does not respond, the methods throw a
/// <see cref="StorageException"/> with <see cref="StorageError.Unavailable"/>.
/// </summary>
internal sealed class PeerDeadLetters(NodeId node, PeerClient peers) : IDeadLetters
{
    /// <summary>Timeout for requests that read a page or change one dead letter.</summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromMinutes(5);

    public async ValueTask<DeadLetterPage> ListAsync(
        DeadLetterQuery query,
        CancellationToken ct = default
    )
    {
        var reply = await RequestAsync(Action.List, query, ResponseTimeout, ct);
        var letters = reply.Letters.Select(DeadLetterCodec.Decode).OfType<DeadLetter>().ToList();
        return new DeadLetterPage(
            letters,
            reply.IsMore && letters.Count > 0 ? letters[^1].Id : null
        );
    }

    public async ValueTask<DeadLetter?> FindAsync(DeadLetterId id, CancellationToken ct = default)
    {
        var reply = await RequestAsync(Action.List, id, ct);
        return reply.Letters.Count == 0 ? null : DeadLetterCodec.Decode(reply.Letters[0]);
    }

    public async ValueTask<bool> ReplayAsync(DeadLetterId id, CancellationToken ct = default) =>
        (await RequestAsync(Action.Replay, id, ct)).Count > 0;

    public async ValueTask<bool> DropAsync(DeadLetterId id, CancellationToken ct = default) =>
        (await RequestAsync(Action.Drop, id, ct)).Count > 0;

    public async ValueTask<int> ReplayAllAsync(
        DeadLetterQuery query,
        CancellationToken ct = default
    ) => (await RequestAsync(Action.Replay, query, ChangeTimeout, ct)).Count;

    public async ValueTask<int> DropAllAsync(
        DeadLetterQuery query,
        CancellationToken ct = default
    ) => (await RequestAsync(Action.Drop, query, ChangeTimeout, ct)).Count;

    private ValueTask<DeadLetterReply> RequestAsync(
        Action action,
        DeadLetterQuery query,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        var filter = DeadLetterCodec.Encode(query);
        return RequestAsync(new() { Action = action, Filter = filter }, timeout, ct);
    }

    private ValueTask<DeadLetterReply> RequestAsync(
        Action action,
        DeadLetterId id,
        CancellationToken ct
    ) => RequestAsync(new() { Action = action, Id = id.ToString() }, ResponseTimeout, ct);

    private async ValueTask<DeadLetterReply> RequestAsync(
        DeadLetterRequest request,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        var response = await peers.RequestAsync(
            node,
            ClusterMessages.DeadLetters,
            request,
            DeadLetterReply.Parser,
            timeout,
            ct
        );
        ct.ThrowIfCancellationRequested();
        return response.Reply
            ?? throw new StorageException(
                StorageError.Unavailable,
                $"The dead letters of node {node} are unavailable: "
                    + (
                        response.Error?.Message
                        ?? response.Refusal?.Message
                        ?? response.Failure?.Message
                    )
            );
    }
}
