using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>Converts and checks values that several resources of <c>wasi:http/types</c> use.</summary>
internal static class HttpValues
{
    /// <summary>The named cases of <c>method</c>.</summary>
    internal static readonly string[] Methods =
        "GET HEAD POST PUT DELETE CONNECT OPTIONS TRACE PATCH".Split();

    /// <summary>The named cases of <c>scheme</c>.</summary>
    internal static readonly string[] Schemes = ["http", "https"];

    internal static WitValue ToCase(string[] names, string text) =>
        names.AsSpan().IndexOf(text) is >= 0 and var index
            ? WitValue.Variant(index)
            : WitValue.Variant(names.Length, text);

    internal static WitValue FromCase(string[] names, WitValue value) =>
        value.Case < names.Length ? names[value.Case] : value.Payload;

    /// <summary>Traps if the guest gives up a body before it has dropped the body's stream.</summary>
    internal static void DemandDropped(WasiStream? stream, string body)
    {
        if (stream is { IsDropped: false })
        {
            throw WasiResource.Trap(
                $"The component finished or dropped an {body} whose stream is open. Drop the stream first."
            );
        }
    }
}
