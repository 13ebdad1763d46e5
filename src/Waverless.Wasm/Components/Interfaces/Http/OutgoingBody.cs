using System.Diagnostics.CodeAnalysis;
using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>The resource <c>outgoing-body</c>.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A handle owns the stream.")]
internal sealed class OutgoingBody(OutgoingMessage message)
{
    private Contents? _stream;

    internal long WrittenBytes { get; private set; }

    /// <summary>Whether the guest has finished or dropped the body, or a write has failed.</summary>
    internal bool HasEnded { get; private set; }

    /// <summary>Null unless a write or <c>finish</c> has failed.</summary>
    internal HttpError? Failure { get; private set; }

    /// <summary>Whether the body was finished, or has all the bytes of its Content-Length.</summary>
    internal bool IsComplete => Failure is null && (IsFinished || WrittenBytes == message.Length);

    private bool IsFinished { get; set; }

    internal static void Declare(WitInterface wit) =>
        wit.Resource<OutgoingBody>("outgoing-body", (_, self) => self.Release())
            .Method("write", "() -> result<output-stream>", (_, self, _) => self.Open())
            .Static(
                "finish",
                "(outgoing-body, option<fields>) -> result<_, error-code>",
                (guest, arguments) => arguments[0].As<OutgoingBody>().Finish(guest, arguments[1])
            );

    internal OutputStream OpenStream() => _stream = new(this, message);

    /// <summary>Ends the body as incomplete.</summary>
    internal void Abort(HttpError failure)
    {
        Failure ??= failure;
        End();
    }

    internal WitValue Finish(GuestContext guest, WitValue option)
    {
        using var trailers = option.IsSome ? option.Payload.As<HttpFields>() : null;
        if (WrittenBytes < message.Length && (WrittenBytes > 0 || !message.CanOmitBody(guest)))
        {
            Failure ??= WrongSize();
        }

        if (trailers is { Entries.IsEmpty: false })
        {
            Failure ??= message.CheckTrailers(guest);
        }

        IsFinished = true;
        Release();
        return Failure?.Result ?? WitValue.Ok();
    }

    private WitValue Open() =>
        _stream is null ? WitValue.Ok(WitValue.Own(OpenStream())) : WitValue.Error();

    private void Release()
    {
        HttpValues.DemandDropped(_stream, "outgoing-body");
        End();
    }

    private void End()
    {
        HasEnded = true;
        message.EndBody(IsComplete);
    }

    private HttpError WrongSize() =>
        HttpError.Named(
            message.SizeError,
            WitValue.Some(WrittenBytes),
            $"The body has {WrittenBytes} bytes, but its Content-Length is {message.Length}."
        );

    private sealed class Contents(OutgoingBody body, OutgoingMessage message) : OutputStream
    {
        // A permit stays valid for several writes, also if the receiver falls behind in the meantime.
        private int _permit;

        internal override int CheckWrite(GuestContext guest)
        {
            if (message.IsClosed && body.WrittenBytes != message.Length)
            {
                Close();
            }

            return _permit = message.Writable.IsCompleted ? message.PermitBytes : _permit;
        }

        internal override void Write(GuestContext guest, ReadOnlySpan<byte> bytes)
        {
            _permit -= bytes.Length;
            body.WrittenBytes += bytes.Length;
            body.Failure =
                message.Length >= 0 && body.WrittenBytes > message.Length
                    ? body.WrongSize()
                    : message.Write(guest, bytes);
            if (body.Failure is { } failure)
            {
                Close(failure.ToIoError());
                body.End();
            }
        }

        protected override Task WhenUsableAsync(GuestContext guest) =>
            _permit > 0 ? Task.CompletedTask : message.Writable;
    }
}
