using System.Diagnostics.CodeAnalysis;
using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>A request or response that a guest builds. Its body can be written before it is sent.</summary>
internal abstract class OutgoingMessage(HttpFields headers) : WasiResource
{
    /// <inheritdoc cref="HttpFields.FindLength"/>
    internal long? Length { get; set; } = headers.FindLength();

    /// <summary>Null if the guest has not asked for the body.</summary>
    internal OutgoingBody? Body { get; private set; }

    /// <summary>The error code for a body whose size differs from <see cref="Length"/>.</summary>
    internal abstract string SizeError { get; }

    /// <summary>Whether written bytes can no longer reach a receiver.</summary>
    internal virtual bool IsClosed => IsDropped;

    /// <summary>Completes when the guest may write more.</summary>
    internal virtual Task Writable => Task.CompletedTask;

    /// <summary>Number of bytes that the guest may write after <see cref="Writable"/>.</summary>
    internal virtual int PermitBytes => OutputStream.WriteBytesMax;

    internal HttpFields Headers => headers;

    protected bool IsDropped { get; private set; }

    [SuppressMessage("Usage", "CA2215", Justification = "ReleaseHead calls it.")]
    public override void Dispose()
    {
        IsDropped = true;
        ReleaseHead();
    }

    internal OutgoingBody OpenBody() => Body ??= new(this);

    /// <summary>Returns whether the body may be empty despite a Content-Length.</summary>
    internal virtual bool CanOmitBody(GuestContext guest) => false;

    /// <summary>Appends to the body. Returns null on success.</summary>
    internal abstract HttpError? Write(GuestContext guest, ReadOnlySpan<byte> bytes);

    /// <summary>Returns why the body cannot end with trailers. Null if it can.</summary>
    internal abstract HttpError? CheckTrailers(GuestContext guest);

    /// <summary>Ends the body. Does not throw.</summary>
    internal abstract void EndBody(bool isComplete);

    protected static WitResource<T> DeclareParts<T>(WitResource<T> message)
        where T : OutgoingMessage =>
        message
            .Method(
                "headers",
                "() -> fields",
                (guest, self, _) => self.Headers.Copy(guest, isImmutable: true)
            )
            .Method(
                "body",
                "() -> result<outgoing-body>",
                (_, self, _) =>
                    self.Body is null
                        ? WitValue.Ok(WitValue.Own(self.OpenBody()))
                        : WitValue.Error()
            );

    /// <summary>Frees what the message has held for sending. The body's handle can outlive it.</summary>
    protected virtual void ReleaseHead()
    {
        headers.Dispose();
        base.Dispose();
    }
}
