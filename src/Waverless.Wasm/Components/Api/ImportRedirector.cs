using Waverless.Wasm.Binary;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Api;

/// <summary>Replaces the references to some functions in a valid module, outside of its code.</summary>
internal sealed class ImportRedirector(
    WasmModule module,
    ModuleEditor editor,
    Dictionary<int, int> targets
)
{
    private readonly InstructionDecoder _decoder = new();

    internal void Apply()
    {
        var exports = editor.Replace(SectionId.Export, module.Shape.Exports.Length);
        foreach (var export in module.Shape.Exports)
        {
            var index =
                export.Kind == ExternTypeKind.Function ? Redirect(export.Index) : export.Index;
            exports.Name(export.Name).Bytes((byte)export.Kind).Unsigned(index);
        }

        foreach (
            var id in (ReadOnlySpan<SectionId>)
                [SectionId.Table, SectionId.Global, SectionId.Element]
        )
        {
            var reader = module.Open(id);
            var output = editor.Replace(id, reader.ReadCount());
            var copied = reader.Position;
            List<IndexOperand> found = [];
            while (!reader.IsAtEnd)
            {
                ReadItem(id, ref reader, found);
            }

            foreach (var operand in found)
            {
                output
                    .Bytes(module.Bytes.Span[copied..operand.Start])
                    .Unsigned(Redirect((int)operand.Value));
                copied = operand.End;
            }

            output.Bytes(reader.Since(copied));
        }
    }

    private int Redirect(int function) => targets.GetValueOrDefault(function, function);

    private void ReadItem(SectionId id, ref WasmReader reader, List<IndexOperand> found)
    {
        if (id == SectionId.Element)
        {
            ReadSegment(ref reader, found);
            return;
        }

        var hasValue = id == SectionId.Global || (reader.TryRead(0x40) && reader.TryRead(0));
        _decoder.ReadType(ref reader);
        if (id == SectionId.Global)
        {
            reader.ReadByte();
        }
        else
        {
            SizeLimits.Read(ref reader);
        }

        if (hasValue)
        {
            ReadExpression(ref reader, found);
        }
    }

    private void ReadSegment(ref WasmReader reader, List<IndexOperand> found)
    {
        // Bit 0: passive or declared. Bit 1: has a table index, if active. Bit 2: has expressions.
        var flags = reader.ReadU32();
        if ((flags & 1) == 0)
        {
            _ = (flags & 2) == 0 ? 0 : reader.ReadU32();
            _decoder.SkipExpression(ref reader);
        }

        _ = (flags & 3) == 0 ? 0 : _decoder.ReadType(ref reader);
        for (var count = reader.ReadCount(); count > 0; count--)
        {
            var start = reader.Position;
            if ((flags & 4) == 0)
            {
                found.Add(new(IndexKind.Function, reader.ReadU32(), start, reader.Position));
            }
            else
            {
                ReadExpression(ref reader, found);
            }
        }
    }

    private void ReadExpression(ref WasmReader reader, List<IndexOperand> found)
    {
        while (_decoder.Read(ref reader) != Opcode.End)
        {
            found.AddRange(_decoder.Operands.Where(operand => operand.Kind == IndexKind.Function));
        }
    }
}
