using Waverless.Invocations;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Http;

/// <summary>Sends parts of a response while the guest runs, and blocks until the client takes them.</summary>
internal sealed class ResponseStream : IWaitReason, IDisposable
{
    /// <summary>Time after which a client that reads nothing is assumed to upload its body first.</summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMilliseconds(100);

    private readonly GuestContext _guest;

    // Has no timer, which could fire early: a cancelled write closes the connection, and before the
    // deadline that would look like a failure of the client.
    private readonly CancellationTokenSource _ended;

    internal ResponseStream(GuestContext guest)
    {
        _guest = guest;
        guest.Call.CanRunAgain = false;
        guest.Call.Request!.QuickCaller?.StartMonitoring();
        _ended = CancellationTokenSource.CreateLinkedTokenSource(guest.Cancellation);
    }

    /// <summary>Sends a part. The part's memory is free again when this method returns or throws.</summary>
    internal void Send(string? type, ResponseHead? head, ReadOnlyMemory<byte> part)
    {
        _guest.ThrowIfInterrupted();
        var sending = SendAsync(type, head, part);
        if (sending.IsCompletedSuccessfully)
        {
            return;
        }

        _guest.Call.WaitReason = this;
        try
        {
            // Otherwise, the guest and a client that uploads everything first would wait for each other.
            var input = GuestInput.Of(_guest);
            if (input.IsArriving && !ClientWait.Briefly(_guest, sending, StallWait()))
            {
                input.ReadAhead(until: sending);
            }

            ClientWait.For(_guest, sending);
        }
        catch
        {
            _ended.Cancel();
            throw;
        }
        finally
        {
            ClientWait.Settle(_guest, sending);
        }

        _guest.Call.WaitReason = sending.IsCompletedSuccessfully ? null : throw FailureOf(sending);
    }

    public string Describe() => "It waited for the client to read the response";

    public void Dispose() => _ended.Dispose();

    private async Task SendAsync(string? type, ResponseHead? head, ReadOnlyMemory<byte> part)
    {
        if (_guest.Host is INodeHost node)
        {
            await node.ConfirmAsync(_ended.Token);
        }

        await _guest.Call.Request!.Sink!.WriteAsync(type, head, part, _ended.Token);
    }

    private TimeSpan StallWait() =>
        _guest.Call.Deadline.Remaining(_guest.App.Time) is var left && left < StallTimeout
            ? left
            : StallTimeout;

    private GuestFaultException FailureOf(Task sending) =>
        sending.Exception?.InnerException switch
        {
            InvocationRefusedException refused => new(refused.Status, refused.Message),
            { } other and not IOException => new(InvocationStatus.Failed, other.Message),
            _ when _guest.IsInterrupted(out var status, out var message) => new(status, message),
            _ => new(
                InvocationStatus.Cancelled,
                $"The caller of {_guest.Call.Address} has disconnected."
            ),
        };
}
