using System.Threading.Tasks.Sources;
using Waverless.Messaging;

namespace Waverless.Transport.Lanes;

/// <summary>
/// A sent request that waits for its reply. Instances are reused after the reply was read, so that
/// requests do not allocate.
/// </summary>
internal sealed class PendingRequest(RequestLane lane) : IValueTaskSource<TransportReply>
{
    private static readonly Action<object?> Cancelled = state =>
    {
        var request = (PendingRequest)state!;
        request._lane.Cancel(request.Id);
    };

    private readonly RequestLane _lane = lane;
    private CancellationTokenRegistration _registration;

    // Continuations are caller code and must not run on the read loop, which they would delay.
    private ManualResetValueTaskSourceCore<TransportReply> _core = new()
    {
        RunContinuationsAsynchronously = true,
    };

    /// <summary>Id of the request in the protocol.</summary>
    public ulong Id { get; set; }

    /// <summary>Timestamp at which the request times out.</summary>
    public long Deadline { get; set; }

    /// <summary>
    /// Timestamp at which the request was sent. 0 if its duration is not measured.
    /// </summary>
    public long StartedAt { get; set; }

    public ValueTask<TransportReply> Reply => new(this, _core.Version);

    /// <summary>
    /// Cancels the request if the token is cancelled. Must be called after the request was added to
    /// the pending requests and before it is awaited.
    /// </summary>
    public void CancelOn(CancellationToken ct)
    {
        if (ct.CanBeCanceled)
        {
            _registration = ct.UnsafeRegister(Cancelled, this);
        }
    }

    /// <summary>
    /// Completes the request. Must be called once, by the code that removed it from the pending
    /// requests.
    /// </summary>
    public void Complete(in TransportReply reply) => _core.SetResult(reply);

    TransportReply IValueTaskSource<TransportReply>.GetResult(short token)
    {
        // Dispose waits for a running cancellation callback. Otherwise, the callback could cancel the
        // next request that reuses this object.
        _registration.Dispose();
        _registration = default;
        var reply = _core.GetResult(token);
        _core.Reset();
        _lane.Return(this);
        return reply;
    }

    ValueTaskSourceStatus IValueTaskSource<TransportReply>.GetStatus(short token) =>
        _core.GetStatus(token);

    void IValueTaskSource<TransportReply>.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _core.OnCompleted(continuation, state, token, flags);
}
