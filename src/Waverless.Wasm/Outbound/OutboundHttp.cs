using Waverless.Apps;

namespace Waverless.Wasm;

/// <summary>Names for hosts that add handlers to the HTTP client of WebAssembly functions.</summary>
public static class OutboundHttp
{
    /// <summary>Name of the client in <c>AddHttpClient</c>. Only the node may use this client.</summary>
    public const string ClientName = "Waverless.Outbound";

    /// <summary>Key of the sending function in <see cref="HttpRequestMessage.Options"/>.</summary>
    public static HttpRequestOptionsKey<FunctionAddress> Function { get; } =
        new("Waverless.Function");
}
