using System.Buffers.Binary;
using System.Text;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Wasi;

/// <summary>
/// WASI functions for arguments and environment variables, which are lists of zero-terminated
/// strings.
/// </summary>
internal static class WasiEnvironment
{
    /// <summary>Returns the name of the function, followed by the arguments in the manifest.</summary>
    internal static string[] ArgumentsOf(GuestContext guest) =>
        [guest.Call.Function.Name, .. guest.Call.Function.Wasi?.Arguments ?? []];

    internal static WasiErrno GetArguments(WasiArguments call) =>
        Write(call, ArgumentsOf(call.Guest));

    internal static WasiErrno GetArgumentSizes(WasiArguments call) =>
        WriteSizes(call, ArgumentsOf(call.Guest));

    internal static WasiErrno GetVariables(WasiArguments call) =>
        Write(call, GuestVariables.Of(call.Guest));

    internal static WasiErrno GetVariableSizes(WasiArguments call) =>
        WriteSizes(call, GuestVariables.Of(call.Guest));

    private static WasiErrno WriteSizes(WasiArguments call, IReadOnlyList<string> texts)
    {
        BinaryPrimitives.WriteInt32LittleEndian(call.Bytes(0, sizeof(int)), texts.Count);
        BinaryPrimitives.WriteInt32LittleEndian(call.Bytes(1, sizeof(int)), BytesOf(texts));
        return WasiErrno.Success;
    }

    private static WasiErrno Write(WasiArguments call, IReadOnlyList<string> texts)
    {
        var pointers = call.Bytes(0, texts.Count * sizeof(int));
        var text = call.Bytes(1, BytesOf(texts));
        var used = 0;
        for (var index = 0; index < texts.Count; index++)
        {
            BinaryPrimitives.WriteInt32LittleEndian(pointers[(index * 4)..], call.I32(1) + used);
            used += Encoding.UTF8.GetBytes(texts[index], text[used..]);
            text[used++] = 0;
        }

        return WasiErrno.Success;
    }

    private static int BytesOf(IReadOnlyList<string> texts) =>
        texts.Sum(text => Encoding.UTF8.GetByteCount(text) + 1);
}
