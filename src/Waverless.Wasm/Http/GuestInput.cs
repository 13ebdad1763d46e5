using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Http;

/// <summary>The payload of an invocation as a stream. Only the guest's thread may use it.</summary>
/// <remarks>A body that is too large or incomplete ends the invocation.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "Clear disposes the body.")]
internal sealed class GuestInput : IGuestState
{
    private GuestContext? _guest;
    private ArrivingBody? _body;
    private ReadOnlySequence<byte> _unread;
    private bool _isAwaited;

    /// <summary>Length of the whole input. Null if it is not known in advance.</summary>
    internal long? Length { get; private set; }

    /// <summary>Number of bytes that the next read returns without waiting, given enough room.</summary>
    internal int Available
    {
        get
        {
            if (_unread.IsEmpty && _body is not null)
            {
                _unread = _body.Next();
                _isAwaited = _unread.IsEmpty;
            }

            return (int)Math.Min(_unread.Length, int.MaxValue);
        }
    }

    /// <summary>Whether all input has been read.</summary>
    internal bool IsAtEnd => Available == 0 && !IsArriving;

    /// <summary>Completes when <see cref="Read"/> would not wait. Never fails.</summary>
    internal Task Ready => (Available == 0 ? Reading : null) ?? Task.CompletedTask;

    /// <summary>Whether the client has more to send.</summary>
    internal bool IsArriving => _body is { HasArrived: false };

    /// <summary>The read that the guest has asked for in vain. Null if there is none.</summary>
    [SuppressMessage("Usage", "VSTHRD114", Justification = "Is a state, not an operation.")]
    internal Task? Awaited => _isAwaited ? Reading : null;

    private Task? Reading => _body?.Reading;

    /// <summary>Returns the payload, without the stored user with which a queued request begins.</summary>
    internal static Payload PayloadOf(Invocation call) =>
        call.Event?.Flags.HasFlag(EventFlags.Values) == true
            ? RequestInput.PayloadOf(call)
            : call.Payload;

    internal static GuestInput Of(GuestContext guest)
    {
        var input = guest.States.Get<GuestInput>();
        if (input._guest is null)
        {
            var payload = PayloadOf(guest.Call);
            (input._guest, input._unread, input.Length) = (
                guest,
                payload.Bytes,
                payload.Bytes.Length
            );
            if (payload.Reader is { } reader)
            {
                input._body = new(guest, reader);
                input.Length = guest.Call.StreamBytes;
            }
        }

        return input;
    }

    /// <summary>Waits for input and returns <see cref="Available"/>, which is 0 only at the end.</summary>
    internal int Wait()
    {
        while (Available == 0 && IsArriving)
        {
            GuestResponse.BeforeWait(_guest!);
            ClientWait.For(_guest!, Ready);
        }

        return Available;
    }

    /// <summary>Waits for at least one byte and reads. Returns 0 at the end.</summary>
    internal int Read(Span<byte> into) => into.IsEmpty || Wait() == 0 ? 0 : ReadAvailable(into);

    /// <summary>Reads without waiting. Returns 0 if nothing has arrived, and at the end.</summary>
    internal int ReadAvailable(Span<byte> into)
    {
        var total = 0;
        while (total < into.Length && Available is > 0 and var available)
        {
            var part = _unread.Slice(0, Math.Min(available, into.Length - total));
            part.CopyTo(into[total..]);
            total += (int)part.Length;

            // An empty slice must not refer to a buffer that the connection will reuse.
            _unread = part.Length == _unread.Length ? default : _unread.Slice(part.End);
        }

        _isAwaited &= total == 0;
        return total;
    }

    /// <summary>Receives the body for later reads, until it ends or a task completes.</summary>
    /// <param name="until">Null to receive the whole body.</param>
    internal void ReadAhead(Task? until)
    {
        while (IsArriving && until?.IsCompleted != true)
        {
            if (Spool() is { } reading)
            {
                ClientWait.For(_guest!, until is null ? reading : Task.WhenAny(reading, until));
            }
        }
    }

    /// <summary>Keeps the arrived bytes for later reads. Returns the next read, or null at the end.</summary>
    [SuppressMessage("Usage", "VSTHRD114", Justification = "Returns a state, not an operation.")]
    internal Task? Spool()
    {
        _body!.Spool(ref _unread);
        return Reading;
    }

    /// <summary>Returns the length of the input. Waits for its end if no length was declared.</summary>
    internal long Measure()
    {
        if (Length is null)
        {
            ReadAhead(until: null);
            Length = _body!.ReceivedBytes;
        }

        return Length.Value;
    }

    public void Clear()
    {
        _body?.Dispose();
        (_guest, _body, _unread) = (null, null, default);
    }
}
