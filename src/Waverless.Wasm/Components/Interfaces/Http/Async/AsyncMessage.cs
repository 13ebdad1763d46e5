using Waverless.Wasm.Components.Async;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>A request or response of WASI 0.3, from the guest or from the network.</summary>
/// <remarks>The head is a message of WASI 0.2, through which the node also sends the body.</remarks>
internal abstract class AsyncMessage : IDisposable
{
    public abstract void Dispose();

    /// <summary>Returns the message of WASI 0.2, with its headers.</summary>
    internal abstract OutgoingMessage GetHead(GuestContext guest);

    /// <summary>Returns the content, which then belongs to the caller.</summary>
    internal abstract MessageContent TakeContent(GuestContext guest);

    protected static WitResource<T> DeclareParts<T>(WitResource<T> message)
        where T : AsyncMessage =>
        message
            .Method(
                "get-headers",
                "() -> fields",
                (guest, self, _) => self.GetHead(guest).Headers.Copy(guest, isImmutable: true)
            )
            .Static(
                "consume-body",
                $"({message.Name}, outcome) -> tuple<stream<u8>, trailers>",
                Consume
            );

    private static WitValue Consume(GuestContext guest, ReadOnlySpan<WitValue> arguments)
    {
        using var message = arguments[0].As<AsyncMessage>();
        return message.TakeContent(guest).Consume(arguments[1].As<Channel>());
    }
}
