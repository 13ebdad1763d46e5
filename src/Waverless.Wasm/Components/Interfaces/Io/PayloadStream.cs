using Waverless.Wasm.Http;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Interfaces.Io;

/// <summary>The payload of the invocation, as a request body or as standard input.</summary>
internal sealed class PayloadStream : InputStream
{
    internal override int Read(GuestContext guest, Span<byte> into)
    {
        var input = GuestInput.Of(guest);
        var count = input.ReadAvailable(into);
        if (count == 0 && input.IsAtEnd)
        {
            Close();
        }

        return count;
    }

    protected override Task WhenUsableAsync(GuestContext guest) => GuestInput.Of(guest).Ready;
}
