namespace Waverless.Wasm.Binary;

/// <summary>A data segment of a valid module.</summary>
/// <param name="IsActive">Whether the bytes are copied to a memory when an instance is created.</param>
/// <param name="Address">Where the bytes are copied. Null unless it begins with a 32-bit constant.</param>
/// <param name="Bytes">The content.</param>
internal readonly record struct DataSegment(
    bool IsActive,
    uint? Address,
    ReadOnlyMemory<byte> Bytes
)
{
    internal static DataSegment[] ReadAll(WasmModule module)
    {
        var decoder = new InstructionDecoder();
        var reader = module.Open(SectionId.Data);
        var segments = new DataSegment[reader.ReadCount()];
        foreach (ref var segment in segments.AsSpan())
        {
            var mode = reader.ReadU32();
            uint? address = null;
            if (mode != 1)
            {
                _ = mode == 2 ? reader.ReadU32() : 0;
                address = reader.TryRead((byte)Opcode.I32Const) ? (uint)reader.ReadS64() : null;
                decoder.SkipExpression(ref reader);
            }

            var length = reader.ReadSized().Length;
            segment = new(mode != 1, address, module.Bytes.Slice(reader.Position - length, length));
        }

        return segments;
    }
}
