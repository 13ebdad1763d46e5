using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Waverless.Messaging;
using Waverless.Transport.Lanes;

namespace Waverless.Transport.Serving;

/// <summary>
/// A received request that a handler is processing. Instances are reused, except after a
/// cancellation.
/// </summary>
[SuppressMessage(
    "Design",
    "CA1001:Types that own disposable fields should be disposable",
    Justification = "A CancellationTokenSource without a timer or linked tokens needs no disposal."
)]
internal sealed class ServedRequest
{
    private readonly ServingLane _lane;
    private readonly Action _completed;
    private readonly CancellationTokenSource _stop = new();
    private ValueTaskAwaiter<TransportReply> _reply;

    public ServedRequest(ServingLane lane)
    {
        _lane = lane;
        _completed = () => _lane.OnCompleted(this);
    }

    public ulong Id { get; private set; }

    public int Kind { get; private set; }

    public long Deadline { get; private set; }

    public PooledBody? Body { get; private set; }

    public CancellationToken Token => _stop.Token;

    /// <summary>Whether the request has been cancelled or is being cancelled.</summary>
    public bool IsCancelled { get; set; }

    /// <summary>Whether the request was cancelled because it timed out.</summary>
    public bool HasExpired { get; set; }

    public void Begin(ulong id, int kind, long deadline, PooledBody? body) =>
        (Id, Kind, Deadline, Body) = (id, kind, deadline, body);

    /// <summary>
    /// Registers a callback that notifies the <see cref="ServingLane"/> when the handler has completed.
    /// </summary>
    public void Await(ValueTask<TransportReply> reply)
    {
        _reply = reply.GetAwaiter();
        _reply.UnsafeOnCompleted(_completed);
    }

    /// <summary>Returns the handler's reply, or throws the handler's exception.</summary>
    [SuppressMessage(
        "Usage",
        "VSTHRD002:Avoid problematic synchronous waits",
        Justification = "The handler has completed."
    )]
    public TransportReply TakeReply() => _reply.GetResult();

    /// <summary>
    /// Cancels the request. Callbacks that the handler registered run on another thread.
    /// </summary>
    public void Cancel() => _ = _stop.CancelAsync();

    /// <summary>Releases the body. Returns true if the instance can be reused.</summary>
    public bool TryReset()
    {
        Body?.Dispose();
        Body = null;
        _reply = default;
        return !IsCancelled && _stop.TryReset();
    }
}
