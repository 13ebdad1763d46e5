using System.Collections.Concurrent;
using Google.Protobuf;
using Waverless.Cluster.Calls;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Peers;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Invocations;
using Item = Waverless.Cluster.Messages.Wire.CascadeNews.Types.Item;
using Kind = Waverless.Cluster.Messages.Wire.CascadeNews.Types.Item.Types.Kind;

namespace Waverless.Cluster.Cascades;

/// <summary>
/// Reports the progress of a cascade to the caller's node. A cascade consists of all events that
/// one call causes.
/// </summary>
/// <remarks>
/// Updates are sent in batches. After <see cref="TriesMax"/> failed attempts, the node is assumed
/// to be down and the batch is dropped.
/// </remarks>
internal sealed class CascadeUpdates(
    PeerClient peers,
    ulong bootId,
    Action<Func<Task>> start,
    TimeProvider time
) : ICascadeReporter
{
    /// <summary>
    /// Maximum number of updates that are queued for one node. Further updates are dropped. A caller
    /// whose cascade has lost an update waits until its deadline.
    /// </summary>
    public const int WaitingMax = 100_000;

    /// <summary>Maximum size of the responses that are queued for one node. Further ones fail.</summary>
    private const long WaitingBytesMax = 64 << 20;

    private const int ItemsMax = 512;
    private const int TriesMax = 10;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentDictionary<uint, UpdateQueue> _queues = new();

    public void Created(in CascadeRef of, EventId id) => Add(of, Kind.Created, id, 0);

    public void Ended(in CascadeRef of, EventId id, bool failed) =>
        Add(of, failed ? Kind.Failed : Kind.Ended, id, 0);

    public void Dropped(in CascadeRef of, EventId id) => Add(of, Kind.Dropped, id, 0);

    public void Deferred(in CascadeRef of, int count) => Add(of, Kind.Deferred, default, count);

    public void Responded(in CascadeRef of, in InvocationResult result)
    {
        var item = CascadeCodec.Encode(of, Kind.Responded, default, 0);
        item.Response = CallCodec.Encode(result);
        item.Response.Body = ByteString.CopyFrom(result.Body.Span);
        Add(of, item);
    }

    private void Add(in CascadeRef of, Kind kind, EventId id, int count) =>
        Add(of, CascadeCodec.Encode(of, kind, id, count));

    private void Add(in CascadeRef of, Item item)
    {
        var line = _queues.GetOrAdd(of.RootNode, static _ => new UpdateQueue());
        if (line.Waiting.Count >= WaitingMax)
        {
            return;
        }

        if (
            item.Response is { } response
            && Interlocked.Add(ref line.Bytes, response.Body.Length) > WaitingBytesMax
        )
        {
            Interlocked.Add(ref line.Bytes, -response.Body.Length);
            item.Response = CallCodec.Encode(
                InvocationResult.Fail(
                    InvocationStatus.Overloaded,
                    "The function ran, but too many responses wait to be sent."
                )
            );
        }

        line.Waiting.Enqueue(item);
        if (Interlocked.Exchange(ref line.State, 2) == 0)
        {
            var node = new NodeId(of.RootNode);
            start(() => SendAsync(node, line));
        }
    }

    private async Task SendAsync(NodeId node, UpdateQueue line)
    {
        do
        {
            Interlocked.Exchange(ref line.State, 1);
            while (line.Take() is { Items.Count: > 0 } news)
            {
                news.BootId = bootId;
                await SendAsync(node, news);
            }
        } while (Interlocked.CompareExchange(ref line.State, 0, 1) != 1);
    }

    private async ValueTask SendAsync(NodeId node, Messages.Wire.CascadeNews news) =>
        await new Poll(time, Backoff.From(RetryDelay)) { AttemptsMax = TriesMax }.RepeatAsync(
            () =>
                peers.RequestAsync(
                    node,
                    ClusterMessages.Cascade,
                    news,
                    Messages.Wire.CascadeHeard.Parser,
                    Timeout,
                    CancellationToken.None
                ),
            response => response.Reply is not null
        );

    /// <summary>Queue of the updates that are sent to one node.</summary>
    private sealed class UpdateQueue
    {
        public readonly ConcurrentQueue<Item> Waiting = new();

        // 0: idle, 1: sending, 2: sending, and there are new updates.
        public int State;

        public long Bytes;

        private ulong _sequence;

        public Waverless.Cluster.Messages.Wire.CascadeNews Take()
        {
            var news = new Waverless.Cluster.Messages.Wire.CascadeNews { Sequence = ++_sequence };
            var bytes = 0;
            while (
                bytes < AwaitedWrite.ResponseBytesMax
                && news.Items.Count < ItemsMax
                && Waiting.TryDequeue(out var item)
            )
            {
                news.Items.Add(item);
                bytes += item.Response?.Body.Length ?? 0;
            }

            Interlocked.Add(ref Bytes, -bytes);
            return news;
        }
    }
}
