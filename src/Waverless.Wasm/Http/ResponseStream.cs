using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Waverless.Invocations;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Http;

/// <summary>Sends parts of a response while the guest runs, one part at a time.</summary>
internal sealed class ResponseStream : IWaitReason, IDisposable
{
    /// <summary>Time after which a client that reads nothing is assumed to upload its body first.</summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMilliseconds(100);

    private readonly GuestContext _guest;

    // Has no timer, which could fire early: a cancelled write closes the connection, and before the
    // deadline that would look like a failure of the client.
    private readonly CancellationTokenSource _ended;
    private ByteBuffer? _copy;
    private Task? _stall;

    internal ResponseStream(GuestContext guest)
    {
        _guest = guest;
        guest.Call.CanRunAgain = false;
        guest.Call.Request?.QuickCaller?.StartMonitoring();
        _ended = CancellationTokenSource.CreateLinkedTokenSource(guest.Cancellation);
    }

    /// <summary>The transfer of a part. Null after <see cref="TryFinish"/> has returned true.</summary>
    internal Task? Sending { get; private set; }

    /// <summary>Sends a part. The part's memory is free again when this method returns or throws.</summary>
    /// <param name="type">The content type.</param>
    /// <param name="head">Null after the first part.</param>
    /// <param name="part">The bytes.</param>
    /// <param name="canBlock">False to leave the transfer in <see cref="Sending"/>.</param>
    internal void Send(string? type, ResponseHead? head, ReadOnlyMemory<byte> part, bool canBlock)
    {
        _guest.ThrowIfInterrupted();
        Sending = SendAsync(type, head, canBlock ? part : Copy(part.Span));
        if (!Sending.IsCompletedSuccessfully)
        {
            _guest.Call.WaitReason = this;
        }

        TryFinish(canBlock);
    }

    /// <summary>Returns whether the client has taken the last part. Throws if the part has failed.</summary>
    internal bool TryFinish(bool canBlock)
    {
        if (Sending is not { } sending)
        {
            return true;
        }

        if (!sending.IsCompleted && !canBlock)
        {
            return false;
        }

        Sending = null;
        _stall = null;
        if (!sending.IsCompletedSuccessfully)
        {
            Wait(sending);
        }

        if (_guest.Call.WaitReason == this)
        {
            _guest.Call.WaitReason = null;
        }

        return true;
    }

    /// <summary>Does the work of a blocking wait. Returns when to call again, or null if never.</summary>
    [SuppressMessage("Usage", "VSTHRD114", Justification = "Returns a state, not an operation.")]
    internal Task? Watch()
    {
        if (Sending is not { } sending || GuestInput.Of(_guest) is not { IsArriving: true } input)
        {
            return Sending;
        }

        _stall ??= Task.Delay(StallTimeout);
        var next = _stall.IsCompleted ? input.Spool() : _stall;
        return next is null ? sending : Task.WhenAny(sending, next);
    }

    public string Describe() => "It waited for the client to read the response";

    public void Dispose()
    {
        if (Sending is { } sending)
        {
            _ended.Cancel();
            ClientWait.Settle(_guest, sending);
        }

        _copy?.Clear();
        _ended.Dispose();
    }

    private ReadOnlyMemory<byte> Copy(ReadOnlySpan<byte> part)
    {
        _copy ??= new(GuestOutput.ResultBytesMax, static () => new UnreachableException())
        {
            Account = _guest.Account,
        };
        _copy.Truncate(0);
        _copy.Write(part);
        return _copy.Memory;
    }

    private void Wait(Task sending)
    {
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

        if (!sending.IsCompletedSuccessfully)
        {
            throw FailureOf(sending);
        }
    }

    private async Task SendAsync(string? type, ResponseHead? head, ReadOnlyMemory<byte> part)
    {
        if (_guest.Host is INodeHost node)
        {
            await HostQueue.WhenFree(_guest).WaitAsync(_ended.Token);
            await node.ConfirmAsync(_ended.Token);
        }

        await _guest.Call.Sink!.WriteAsync(type, head, part, _ended.Token);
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
