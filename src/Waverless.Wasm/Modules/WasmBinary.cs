namespace Waverless.Wasm.Modules;

/// <summary>Checks the format of an artifact before it is compiled.</summary>
internal static class WasmBinary
{
    /// <summary>Maximum size of a module in bytes.</summary>
    internal const int BytesMax = 256 << 20;

    private static ReadOnlySpan<byte> Magic => "\0asm"u8;

    private static ReadOnlySpan<byte> CoreVersion => [1, 0, 0, 0];

    private static ReadOnlySpan<byte> ComponentLayer => [1, 0];

    /// <summary>Returns whether a valid header is that of a component.</summary>
    internal static bool IsComponent(ReadOnlySpan<byte> bytes) =>
        bytes[6..8].SequenceEqual(ComponentLayer);

    /// <summary>
    /// Checks that the bytes start with the header of a module or a component. Returns an error
    /// message, or null if the header is valid. Call this method before other code parses the bytes.
    /// </summary>
    internal static string? Validate(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < 8 || !bytes.StartsWith(Magic))
        {
            return "it is not WebAssembly: expected a binary module, which starts with the bytes "
                + "00 61 73 6d 01 00 00 00.";
        }

        if (!IsComponent(bytes) && !bytes[4..8].SequenceEqual(CoreVersion))
        {
            return $"its WebAssembly version is {Convert.ToHexString(bytes[4..8])}; expected "
                + "01000000.";
        }

        return bytes.Length > BytesMax
            ? $"it has {bytes.Length} bytes; at most {BytesMax} are allowed."
            : null;
    }
}
