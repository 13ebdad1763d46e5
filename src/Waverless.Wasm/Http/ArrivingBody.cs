using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using Waverless.Invocations;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Http;

/// <summary>Takes a request body from the connection for one run of a guest, without blocking.</summary>
/// <remarks>A client sends its body once, so a short body is kept for a run after a conflict.</remarks>
[SuppressMessage(
    "Usage",
    "VSTHRD002",
    Justification = "Reads only the results of completed tasks."
)]
internal sealed class ArrivingBody : IDisposable
{
    /// <summary>Maximum number of received bytes with which the function can run again.</summary>
    /// <remarks>With more, the conflict fails the call.</remarks>
    internal const int KeptBytesMax = 2 << 20;

    private readonly GuestContext _guest;
    private readonly PipeReader _reader;
    private ByteBuffer? _kept = new(KeptBytesMax, static () => new InvalidOperationException());
    private BodySpool? _spool;
    private Task<(ReadResult Read, Exception? Failure)>? _reading;

    /// <summary>End of the connection's buffer that the guest is reading. Null if there is none.</summary>
    private SequencePosition? _borrowed;

    internal ArrivingBody(GuestContext guest, PipeReader reader)
    {
        _kept.Account = guest.Account;
        (_guest, _reader) = (guest, reader);
        Keep(guest.Call.Payload.Bytes);
    }

    internal long ReceivedBytes { get; private set; }

    internal bool HasArrived { get; private set; }

    /// <summary>The read in progress, which never fails. Null if there is none.</summary>
    internal Task? Reading => _reading;

    /// <summary>Releases the previous bytes and returns the next ones. Empty if there are none.</summary>
    internal ReadOnlySequence<byte> Next()
    {
        _guest.States.Find<TransferFailure>()?.Throw();
        return _spool is { IsEmpty: false } ? new(_spool.Read()) : Receive();
    }

    /// <summary>Moves all bytes that have arrived to the spool, so that the client can send more.</summary>
    /// <param name="unread">The rest of the bytes that <see cref="Next"/> has returned.</param>
    internal void Spool(ref ReadOnlySequence<byte> unread)
    {
        _spool ??= new BodySpool();
        if (_borrowed is not null)
        {
            _spool.Write(unread);
            unread = default;
        }

        while (Receive() is { IsEmpty: false } bytes)
        {
            _spool.Write(bytes);
        }
    }

    /// <summary>Leaves the connection idle, and gives the received bytes back to the invocation.</summary>
    [SuppressMessage(
        "Design",
        "CA1031",
        Justification = "The cleanup after a guest must not throw."
    )]
    public void Dispose()
    {
        try
        {
            StopReading();
        }
        catch (Exception)
        {
            Forget();
        }

        // Without a transaction, only the history needs the bytes.
        if (
            ReceivedBytes > ByteBuffer.BytesKept
            && _guest.Host is not INodeHost { HasUsedStore: true }
        )
        {
            Forget();
        }

        if (_kept is not null)
        {
            var (payload, bytes) = (_guest.Call.Payload, _kept.Written.ToArray());
            _guest.Call.KeepInput(
                HasArrived ? Payload.From(bytes, payload.ContentType) : payload.After(bytes)
            );
            _kept.Clear();
        }

        _spool?.Dispose();
    }

    private ReadOnlySequence<byte> Receive()
    {
        while (true)
        {
            Release();
            _guest.ThrowIfInterrupted();
            if (HasArrived || !(_reading ??= ReadAsync()).IsCompleted)
            {
                return default;
            }

            if (Accept() is { IsEmpty: false } bytes)
            {
                return bytes;
            }
        }
    }

    [SuppressMessage("Design", "CA1031", Justification = "The guest's thread reports the failure.")]
    private async Task<(ReadResult, Exception?)> ReadAsync()
    {
        try
        {
            // If a token cancels the read, Kestrel cannot discard the rest of the body and logs an error.
            return (await _reader.ReadAsync(CancellationToken.None), null);
        }
        catch (Exception failure)
        {
            return (default, failure);
        }
    }

    private ReadOnlySequence<byte> Accept()
    {
        var (read, failure) = _reading!.Result;
        _reading = null;
        if (failure is not null)
        {
            throw Refuse(
                PayloadReader.Unreadable(failure as IOException ?? new IOException(failure.Message))
            );
        }

        _borrowed = read.Buffer.End;
        var bytes = ReceivedBytes + read.Buffer.Length;
        var bytesMax = _guest.Call.StreamBytesMax;
        if (bytes > bytesMax)
        {
            Release();
            throw Refuse(PayloadReader.TooLarge(bytes, bytesMax));
        }

        HasArrived = read.IsCompleted;
        Keep(read.Buffer);
        return read.Buffer;
    }

    private GuestFaultException Refuse(in InvocationResult result)
    {
        Forget();
        _guest.ThrowIfInterrupted();
        var fault = new GuestFaultException(result.Status, result.Error!);
        TransferFailure.Record(_guest, fault);
        return fault;
    }

    private void Keep(in ReadOnlySequence<byte> bytes)
    {
        ReceivedBytes += bytes.Length;
        if (ReceivedBytes > KeptBytesMax || !_guest.Call.CanRunAgain)
        {
            Forget();
            return;
        }

        foreach (var segment in bytes)
        {
            _kept!.Write(segment.Span);
        }
    }

    private void Forget()
    {
        _guest.Call.CanRunAgain = false;
        _kept?.Clear();
        _kept = null;
    }

    private void Release()
    {
        if (_borrowed is { } end)
        {
            _borrowed = null;
            _reader.AdvanceTo(end);
        }
    }

    private void StopReading()
    {
        if (_reading is { IsCompleted: false })
        {
            _reader.CancelPendingRead();
            ClientWait.Settle(_guest, _reading);

            // A decompressor cannot continue after a cancelled read.
            if (_guest.Call.HttpRequest?.FindHeader("Content-Encoding") is not null)
            {
                Forget();
            }
        }

        if (_reading is not null)
        {
            Accept();
        }

        Release();
    }
}
