using System.Buffers;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Http;

/// <summary>The payload of an invocation as a stream. Only the guest's thread may use it.</summary>
/// <remarks>A body that is too large or incomplete ends the invocation.</remarks>
internal sealed class GuestInput : IGuestState
{
    private GuestContext? _guest;
    private ReadOnlySequence<byte> _unread;

    /// <summary>Length of the whole input. Null if it is not known in advance.</summary>
    internal long? Length => _guest!.Call.Payload.Bytes.Length;

    /// <summary>Number of bytes that the next read returns without waiting, given enough room.</summary>
    internal int Available => (int)Math.Min(_unread.Length, int.MaxValue);

    /// <summary>Whether all input has been read.</summary>
    internal bool IsAtEnd => _unread.IsEmpty;

    /// <summary>Completes when <see cref="Read"/> would not wait. Never fails.</summary>
    internal Task Ready { get; } = Task.CompletedTask;

    internal static GuestInput Of(GuestContext guest)
    {
        var input = guest.States.Get<GuestInput>();
        if (input._guest is null)
        {
            (input._guest, input._unread) = (guest, guest.Call.Payload.Bytes);
        }

        return input;
    }

    /// <summary>Waits for input and returns <see cref="Available"/>, which is 0 only at the end.</summary>
    internal int Wait() => Available;

    /// <summary>Waits for at least one byte and reads. Returns 0 at the end.</summary>
    internal int Read(Span<byte> into) => ReadAvailable(into);

    /// <summary>Reads without waiting. Returns 0 if nothing has arrived, and at the end.</summary>
    internal int ReadAvailable(Span<byte> into)
    {
        var part = _unread.Slice(0, Math.Min(Available, into.Length));
        part.CopyTo(into);
        _unread = _unread.Slice(part.End);
        return (int)part.Length;
    }

    public void Clear() => (_guest, _unread) = (null, default);
}
