namespace Waverless.Wasm.Binary;

/// <summary>The kinds of sections in a core module.</summary>
internal enum SectionId : byte
{
    Custom = 0,
    Type = 1,
    Import = 2,
    Function = 3,
    Table = 4,
    Memory = 5,
    Global = 6,
    Export = 7,
    Start = 8,
    Element = 9,
    Code = 10,
    Data = 11,
    DataCount = 12,
    Tag = 13,
}

/// <summary>A section, with the positions of its content in the module.</summary>
internal sealed record WasmSection(SectionId Id, int Start, int End);

/// <summary>The size of a memory in pages, or of a table in elements.</summary>
internal sealed record SizeLimits(ulong Minimum, ulong? Maximum, bool Is64Bit)
{
    /// <summary>Size of a memory page in bytes.</summary>
    internal const long PageBytes = 64 << 10;

    /// <summary>Initial size of a memory in bytes, capped so that sums do not overflow.</summary>
    internal long MinimumBytes => (long)Math.Min(Minimum, uint.MaxValue) * PageBytes;

    internal static SizeLimits Read(ref WasmReader reader) =>
        reader.ReadByte() switch
        {
            > 7 => throw reader.Malformed("custom page sizes are not enabled"),
            var flags when (flags & 2) != 0 => throw reader.Malformed(
                "threads support is not enabled"
            ),
            var flags => new(
                reader.ReadU64(),
                (flags & 1) == 0 ? null : reader.ReadU64(),
                flags >= 4
            ),
        };

    internal void Write(WasmWriter writer)
    {
        writer.Unsigned((Maximum is null ? 0 : 1) | (Is64Bit ? 4 : 0)).Unsigned((long)Minimum);
        if (Maximum is { } maximum)
        {
            writer.Unsigned((long)maximum);
        }
    }
}

/// <summary>A table, with its encoded element type and its optional initial value.</summary>
internal sealed record WasmTable(
    ReadOnlyMemory<byte> Type,
    SizeLimits Limits,
    ReadOnlyMemory<byte> Value = default
);

/// <summary>A global, with its encoded type and initial value. The value of an import is empty.</summary>
internal sealed record WasmGlobal(
    ReadOnlyMemory<byte> Type,
    bool IsMutable,
    ReadOnlyMemory<byte> Value
)
{
    internal bool IsReference => Type.Span[0] < 0x7b;
}
