using Waverless.Apps;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Nodes;

namespace Waverless.Cluster.Spreading;

/// <summary>Reports how many waiting events of other nodes this node accepts. Thread-safe.</summary>
internal sealed class EventRoom(NodeServices node, BacklogSpreader own)
{
    // Running events that waited for a processor on their owner.
    private int _computing;

    public void Serve(PeerRequests requests) =>
        requests.OnRequest(
            ClusterMessages.EventRoom,
            RoomRequest.Parser,
            (_, request, _, _) =>
                new(
                    PeerCodec.Reply(
                        node.Catalog.Current.TryFind(
                            request.App,
                            request.Function,
                            out var function
                        )
                            ? RoomFor(function, request.IsSaturated)
                            : new RoomReply()
                    )
                )
        );

    /// <summary>Counts an event while it runs, and adds the remaining room to its reply.</summary>
    public async ValueTask<RunReply> OccupyAsync(
        DeployedFunction function,
        RoomRequest handout,
        Func<ValueTask<RunReply>> run
    )
    {
        var processors = handout.IsSaturated ? 0 : 1;
        RunReply reply;
        Interlocked.Add(ref _computing, processors);
        try
        {
            reply = await run();
        }
        finally
        {
            Interlocked.Add(ref _computing, -processors);
        }

        reply.Room = RoomFor(function, handout.IsSaturated).Room;
        return reply;
    }

    private RoomReply RoomFor(DeployedFunction function, bool isSaturated)
    {
        var threads = node.Parts.Threads;
        var queue = node.Queues.Find(function.Address);
        var computing = Volatile.Read(ref _computing);
        if (node.Tasks.IsStopping || own.HasProcessorBacklog || queue?.Peek() is not null)
        {
            return new();
        }

        var gate = function.Gate;
        var free = Math.Max(0, gate.Concurrency - gate.Active - gate.Waiting);
        if (isSaturated)
        {
            return new() { Room = free, Slots = gate.Concurrency };
        }

        var running = queue?.LocalRunning ?? 0;
        if (running >= threads.Slots || threads.Queued > computing + threads.Slots)
        {
            return new();
        }

        return new()
        {
            Room = Math.Clamp(threads.Slots + 1 - running - computing, 0, free),
            Slots = threads.Slots,
        };
    }
}
