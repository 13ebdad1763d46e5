using Waverless.Wasm.Http;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>The request headers with which Spin describes the route <c>/...</c> to a component.</summary>
internal static class SpinHeaders
{
    /// <summary>
    /// Returns whether a component names Spin's interfaces, SDK or headers. The imports are not enough,
    /// because many Spin components import only WASI.
    /// </summary>
    internal static bool AreExpectedBy(ReadOnlySpan<byte> wasm) =>
        wasm.IndexOf("fermyon:spin/"u8) >= 0 || AreNamedIn(wasm);

    private static bool AreNamedIn(ReadOnlySpan<byte> wasm)
    {
        while (wasm.IndexOf("spin-"u8) is >= 0 and var at)
        {
            wasm = wasm[(at + "spin-".Length)..];
            if (
                wasm.StartsWith("path-info"u8)
                || wasm.StartsWith("full-url"u8)
                || wasm.StartsWith("base-path"u8)
                || wasm.StartsWith("matched-route"u8)
                || wasm.StartsWith("component-route"u8)
                || wasm.StartsWith("raw-component-route"u8)
                || wasm.StartsWith("client-addr"u8)
                || wasm.StartsWith("sdk"u8)
            )
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns whether a component would trust a header as coming from its host.</summary>
    internal static bool IsReserved(string name) =>
        name.StartsWith("spin-", StringComparison.OrdinalIgnoreCase);

    internal static (string Name, string Value)[] For(GuestRequest request) =>
        [
            ("spin-path-info", request.Path.Length == 0 ? "/" : request.Path),
            ("spin-full-url", $"{request.Scheme}://{request.Authority}{request.PathWithQuery}"),
            ("spin-base-path", "/"),
            ("spin-matched-route", "/..."),
            ("spin-component-route", ""),
            ("spin-raw-component-route", "/..."),
        ];
}
