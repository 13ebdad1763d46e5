using Waverless.Wasm.Binary;
using Waverless.Wasm.Modules;

namespace Waverless.Wasm.Components.Fusing;

/// <summary>Copies the instructions of a core instance, and replaces their indexes with fused ones.</summary>
internal sealed class CodeRelocator(FusedPart part, FusedSections fused)
{
    // Constants can refer to each other, so inlining them could double their size at each step.
    private const int InlinedBytes = 64;

    private readonly InstructionDecoder _decoder = new();

    internal void CopyFunction(ReadOnlySpan<byte> body, WasmWriter output)
    {
        var reader = new WasmReader(body);
        _decoder.Operands.Clear();
        _decoder.SkipLocals(ref reader);
        var copied = Relocate(Opcode.Block, body, 0, output);
        while (!reader.IsAtEnd)
        {
            var opcode = _decoder.Read(ref reader);
            copied = _decoder.Operands.Count == 0 ? copied : Relocate(opcode, body, copied, output);
        }

        output.Bytes(body[copied..]);
    }

    /// <summary>Copies a constant expression without its end.</summary>
    /// <remarks>Globals are inlined, so that Wasmtime can still map data segments copy-on-write.</remarks>
    internal void CopyConstant(ref WasmReader reader, WasmWriter output)
    {
        var limit = output.Span.Length + InlinedBytes;
        while (!reader.TryRead((byte)Opcode.End))
        {
            var start = reader.Position;
            var opcode = _decoder.Read(ref reader);
            if (opcode == Opcode.GlobalGet)
            {
                var constant = part.At(IndexKind.Global, _decoder.Operands[0].Value).Constant;
                FusedPart.Require(
                    output.Span.Length + constant?.Length <= Math.Min(limit, WasmBinary.BytesMax),
                    "it has long constants"
                );
                output.Bytes(constant);
            }
            else
            {
                output.Bytes(reader.Since(Relocate(opcode, reader.Since(0), start, output)));
            }
        }
    }

    /// <summary>Copies up to the last changed index of an instruction. Returns its end.</summary>
    private int Relocate(Opcode opcode, ReadOnlySpan<byte> code, int copied, WasmWriter output)
    {
        foreach (var (kind, value, start, end) in _decoder.Operands)
        {
            var space = kind switch
            {
                IndexKind.SignedType => IndexKind.Type,
                IndexKind.AlignedMemory => IndexKind.Memory,
                _ => kind,
            };
            var index = part.At(space, value).Index;
            if (opcode == Opcode.RefFunc)
            {
                fused.Referenced.Add(index);
            }

            if (index != value)
            {
                output.Bytes(code[copied..start]);
                WriteIndex(kind, index, code[start..end], output);
                copied = end;
            }
        }

        return copied;
    }

    private static void WriteIndex(
        IndexKind kind,
        uint index,
        ReadOnlySpan<byte> former,
        WasmWriter output
    )
    {
        const uint HasMemoryIndex = 0x40;
        if (kind == IndexKind.AlignedMemory)
        {
            output.Unsigned(new WasmReader(former).ReadU32() | HasMemoryIndex);
        }

        if (kind == IndexKind.SignedType)
        {
            output.Signed(index);
        }
        else
        {
            output.Unsigned(index);
        }
    }
}
