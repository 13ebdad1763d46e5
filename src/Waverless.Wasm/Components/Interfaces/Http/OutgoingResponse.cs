using System.Diagnostics;
using Waverless.Invocations;
using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Http;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>The resource <c>outgoing-response</c>.</summary>
internal sealed class OutgoingResponse(HttpFields headers, int initialStatus = 200)
    : OutgoingMessage(headers)
{
    private ByteBuffer? _unsent;
    private GuestResponse? _target;

    internal int Status { get; private set; } = initialStatus;

    /// <summary>Whether the writer waits for a slow client without its thread.</summary>
    internal bool IsAsync { get; init; }

    internal override string SizeError => "HTTP-response-body-size";

    internal override Task Writable => IsAsync ? _target!.Writable : Task.CompletedTask;

    internal override int PermitBytes => IsAsync ? InputStream.ReadBytesMax : base.PermitBytes;

    internal static void Declare(WitInterface wit) =>
        DeclareParts(wit.Resource<OutgoingResponse>("outgoing-response"))
            .Constructor(
                "(fields)",
                (_, arguments) => WitValue.Own(new OutgoingResponse(arguments[0].As<HttpFields>()))
            )
            .Method("status-code", "() -> u16", (_, self, _) => self.Status)
            .Method(
                "set-status-code",
                "(u16) -> result",
                (_, self, arguments) => self.SetStatus(arguments[0].S32)
            );

    /// <summary>Makes this response the response of the invocation.</summary>
    internal void Send(GuestContext guest)
    {
        _target = GuestResponse.Of(guest);
        if (_target.SetStatus(Status) is not HeadChange.Done and var refusal)
        {
            throw Refused(refusal, $"status {Status}", "200 to 599");
        }

        foreach (var (name, value) in Headers.Entries)
        {
            // A forbidden header here is one of the node's own, which a proxy can have received.
            if (
                _target.AddHeader(name, AsciiHeaders.Encode(name, value))
                is not (HeadChange.Done or HeadChange.Forbidden)
                    and var change
            )
            {
                throw Refused(
                    change,
                    $"header '{HttpError.Shorten(name)}'",
                    "ASCII text (percent-encode other characters), and one number for Content-Length"
                );
            }
        }

        _target.EndHead();
        if (_unsent is not null)
        {
            _target.Write(_unsent.Written);
        }

        if (Body is null or { HasEnded: true })
        {
            _target.EndBody();
        }

        ReleaseHead();
    }

    internal override bool CanOmitBody(GuestContext guest) =>
        !HeaderRules.AllowsBody(Status) || GuestRequest.Of(guest).Method == "HEAD";

    internal override HttpError? Write(GuestContext guest, ReadOnlySpan<byte> bytes)
    {
        if (IsAsync)
        {
            _target!.Append(bytes);
            return null;
        }

        if (_target is not null)
        {
            _target.Write(bytes);
            return null;
        }

        Hold(guest, bytes.Length);
        (_unsent ??= new(IoState.HeldBytesMax, () => new UnreachableException())).Write(bytes);
        return null;
    }

    // HTTP lets a server discard trailers, and other hosts do so for most clients.
    internal override HttpError? CheckTrailers(GuestContext guest)
    {
        LoggingInterface.Explain(
            guest,
            "The trailers of the response were discarded. Use headers or the body."
        );
        return null;
    }

    internal override void EndBody(bool isComplete) => _target?.EndBody();

    protected override void ReleaseHead()
    {
        _unsent?.Clear();
        _unsent = null;
        base.ReleaseHead();
    }

    private static GuestFaultException Refused(HeadChange change, string part, string expected) =>
        change switch
        {
            HeadChange.TooLarge => new(
                InvocationStatus.TooLarge,
                $"The headers of the response exceed the maximum size of {GuestResponseHead.BytesMax} bytes."
            ),
            HeadChange.TooLate => new(
                InvocationStatus.Failed,
                "The component has already started a response through another interface."
            ),
            _ => new(
                InvocationStatus.Failed,
                $"The response's {part} cannot be sent; expected {expected}."
            ),
        };

    private WitValue SetStatus(int status)
    {
        if (status is < 100 or > 599)
        {
            return WitValue.Error();
        }

        Status = status;
        return WitValue.Ok();
    }
}
