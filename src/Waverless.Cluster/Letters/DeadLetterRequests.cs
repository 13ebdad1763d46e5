using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Cluster.Routing;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Messaging;
using Action = Waverless.Cluster.Messages.Wire.DeadLetterRequest.Types.Action;

namespace Waverless.Cluster.Letters;

/// <summary>Handles requests from other nodes to list, replay or drop this node's dead letters.</summary>
internal sealed class DeadLetterRequests(IDeadLetters letters)
{
    /// <summary>
    /// Maximum size of a page in bytes. Dead letters that do not fit are left for the next page. A
    /// single dead letter can be as large as 1 MB.
    /// </summary>
    private const int PageBytesMax = 2 * 1024 * 1024;

    public void Serve(PeerRequests requests) =>
        requests.OnRequest(ClusterMessages.DeadLetters, DeadLetterRequest.Parser, HandleAsync);

    private async ValueTask<TransportReply> HandleAsync(
        NodeId from,
        DeadLetterRequest request,
        TimeSpan? timeout,
        CancellationToken ct
    )
    {
        try
        {
            var reply =
                request.HasId && DeadLetterId.TryParse(request.Id, out var id)
                    ? await HandleAsync(request.Action, id, ct)
                : !request.HasId && DeadLetterCodec.Decode(request.Filter ?? new()) is { } query
                    ? await HandleAsync(request.Action, query, ct)
                : null;
            return reply is null
                ? PeerCodec.Refuse(
                    Refusal.Types.Code.Malformed,
                    "The request has neither a valid id nor a valid filter."
                )
                : PeerCodec.Reply(reply);
        }
        catch (StorageException failure)
        {
            return PeerCodec.Fail(PartitionCodec.Failure(failure));
        }
    }

    private async ValueTask<DeadLetterReply?> HandleAsync(
        Action action,
        DeadLetterId id,
        CancellationToken ct
    )
    {
        switch (action)
        {
            case Action.List:
                var reply = new DeadLetterReply();
                if (await letters.FindAsync(id, ct) is { } found)
                {
                    reply.Letters.Add(DeadLetterCodec.Encode(found));
                }

                return reply;
            case Action.Replay:
                return Count(await letters.ReplayAsync(id, ct) ? 1 : 0);
            case Action.Drop:
                return Count(await letters.DropAsync(id, ct) ? 1 : 0);
            default:
                return null;
        }
    }

    private async ValueTask<DeadLetterReply?> HandleAsync(
        Action action,
        DeadLetterQuery query,
        CancellationToken ct
    ) =>
        action switch
        {
            Action.List => Page(await letters.ListAsync(query, ct), query.WithoutPayload),
            Action.Replay => Count(await letters.ReplayAllAsync(query, ct)),
            Action.Drop => Count(await letters.DropAllAsync(query, ct)),
            _ => null,
        };

    internal static DeadLetterReply Page(DeadLetterPage page, bool withoutPayload)
    {
        var reply = new DeadLetterReply { IsMore = page.Next is not null };
        var bytes = 0;
        foreach (var letter in page.Letters)
        {
            var wire = DeadLetterCodec.Encode(
                withoutPayload
                    ? letter with
                    {
                        Record = letter.Record with { Payload = default, StackTrace = null },
                    }
                    : letter
            );
            bytes += wire.Record.Length;
            if (bytes > PageBytesMax && reply.Letters.Count > 0)
            {
                reply.IsMore = true;
                break;
            }

            reply.Letters.Add(wire);
        }

        return reply;
    }

    private static DeadLetterReply Count(int count) => new() { Count = count };
}
