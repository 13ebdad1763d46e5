using System.Buffers;
using Waverless.Cluster;

namespace Waverless.Messaging.Memory;

/// <summary>
/// A request that was sent and waits for its reply. The caller must hold the network's lock.
/// </summary>
internal sealed class PendingRequest(MemoryTransport from, NodeAddress to)
{
    private readonly TaskCompletionSource<TransportReply> _reply = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    public MemoryTransport From => from;

    public NodeId To => to.Id;

    public Task<TransportReply> Reply => _reply.Task;

    public bool IsDone => _reply.Task.IsCompleted;

    /// <summary>
    /// The request on the receiving node. Null until the request has arrived there.
    /// </summary>
    public ServedRequest? Served { get; set; }

    /// <summary>The callback registration on the caller's cancellation token.</summary>
    public CancellationTokenRegistration Registration { get; set; }

    public void Succeed(byte[] body) =>
        Complete(new TransportReply(new ReadOnlySequence<byte>(body)));

    public void Fail(TransportErrorCode code, string what) =>
        Fail(new TransportError(code, from.Local.Id, $"{to} {what}"));

    public void Fail(TransportError error) => Complete(new TransportReply(error));

    private void Complete(TransportReply reply)
    {
        if (_reply.TrySetResult(reply))
        {
            from.Remove(this);

            // Unlike Dispose, Unregister does not wait for a running callback. Waiting would
            // deadlock, because the callback needs the network's lock, which this thread holds.
            Registration.Unregister();
        }
    }
}
