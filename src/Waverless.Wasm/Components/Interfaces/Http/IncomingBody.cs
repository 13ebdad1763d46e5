using System.Diagnostics.CodeAnalysis;
using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Outbound;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>The resource <c>incoming-body</c>.</summary>
[SuppressMessage("Usage", "CA2213", Justification = "A handle owns the stream.")]
internal abstract class IncomingBody : WasiResource
{
    internal const int End = OutboundResponse.End;

    private Contents? _stream;

    /// <summary>Completes when a read has bytes or the end.</summary>
    internal abstract Task Readable { get; }

    /// <summary>Null unless the body has ended early.</summary>
    internal HttpError? Failure { get; private protected set; }

    /// <summary>Empty until the body has ended.</summary>
    internal virtual IReadOnlyList<KeyValuePair<string, string>> Trailers => [];

    internal static void Declare(WitInterface wit) =>
        wit.Resource<IncomingBody>("incoming-body", (_, self) => self.Release())
            .Method(
                "stream",
                "() -> result<input-stream>",
                (_, self, _) =>
                    self._stream is null
                        ? WitValue.Ok(WitValue.Own(self.OpenStream()))
                        : WitValue.Error()
            )
            .Static(
                "finish",
                "(incoming-body) -> future-trailers",
                (_, arguments) =>
                    WitValue.Own(new FutureTrailers(arguments[0].As<IncomingBody>().Release()))
            );

    /// <summary>Reads without waiting. Returns the number of bytes, or <see cref="End"/>.</summary>
    internal abstract int Read(GuestContext guest, Span<byte> into);

    internal InputStream OpenStream() => _stream = new(this);

    /// <summary>Returns the trailers or the failure of a body that has ended.</summary>
    internal WitValue GetOutcome(GuestContext guest)
    {
        if (Failure is not null)
        {
            return Failure.Result;
        }

        return WitValue.Ok(
            Trailers.Count == 0
                ? WitValue.None
                : WitValue.Some(WitValue.Own(HttpFields.Received(guest, Trailers)))
        );
    }

    private IncomingBody Release()
    {
        HttpValues.DemandDropped(_stream, "incoming-body");
        return this;
    }

    private sealed class Contents(IncomingBody body) : InputStream
    {
        internal override int Read(GuestContext guest, Span<byte> into)
        {
            if (body.Read(guest, into) is not End and var count)
            {
                return count;
            }

            Close(body.Failure?.ToIoError());
            return 0;
        }

        protected override Task WhenUsableAsync(GuestContext guest) => body.Readable;
    }
}
