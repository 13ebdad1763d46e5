using Waverless.Wasm.Native;

namespace Waverless.Wasm.Binary;

/// <summary>Writes a changed copy of a valid module.</summary>
/// <remarks>
/// New items are appended. The module's own items keep their indexes and their names in backtraces, and its
/// code cannot refer to a new item.
/// </remarks>
internal sealed class ModuleEditor(WasmModule module)
{
    /// <summary>Begins the names of the exports that the node adds.</summary>
    internal const string Reserved = "$waverless.";

    internal const byte I32 = 0x7f;
    internal const byte I64 = 0x7e;
    internal const byte FuncRef = 0x70;

    private readonly Dictionary<SectionId, (int Count, WasmWriter Items)> _added = [];
    private readonly Dictionary<SectionId, (int Count, WasmWriter Items)> _replaced = [];

    /// <summary>Index of the start function. Null for none.</summary>
    internal int? Start { get; set; } = module.Start;

    /// <summary>Instructions that <see cref="RewriteCode"/> puts at the start of functions.</summary>
    internal Dictionary<int, WasmWriter> Prologues { get; } = [];

    private static ReadOnlySpan<byte> SectionOrder => [1, 2, 3, 4, 5, 13, 6, 7, 8, 9, 12, 10, 11];

    /// <summary>Returns the writer for one more item of a section.</summary>
    internal WasmWriter Append(SectionId id)
    {
        var (count, items) = _added.GetValueOrDefault(id);
        return (_added[id] = (count + 1, items ?? new())).Items;
    }

    /// <summary>Returns the writer for the items that replace the module's own items of a section.</summary>
    internal WasmWriter Replace(SectionId id, int count) => (_replaced[id] = (count, new())).Items;

    /// <summary>Adds a function type. The result is one encoded type, or empty.</summary>
    internal int AddType(ReadOnlySpan<byte> parameters, ReadOnlySpan<byte> result)
    {
        Append(SectionId.Type)
            .Bytes(0x60)
            .Sized(parameters)
            .Unsigned(result.IsEmpty ? 0 : 1)
            .Bytes(result);
        return module.Types.Count + _added[SectionId.Type].Count - 1;
    }

    /// <summary>Adds a mutable global that starts as zero or null.</summary>
    internal int AddGlobal(byte type)
    {
        var global = Append(SectionId.Global).Bytes(type, 1);
        (
            type == FuncRef ? global.Op(Opcode.RefNull).Bytes(type) : global.Const(0, type == I64)
        ).End();
        return module.Globals.Count + _added[SectionId.Global].Count - 1;
    }

    internal int AddFunction(int type, WasmWriter code, byte? local = null)
    {
        var body = new WasmWriter()
            .Bytes(local is { } kind ? [1, 1, kind] : [0])
            .Bytes(code.Span)
            .End();
        Append(SectionId.Function).Unsigned(type);
        Append(SectionId.Code).Sized(body.Span);
        return module.Functions.Count + _added[SectionId.Function].Count - 1;
    }

    internal void Export(string name, ExternTypeKind kind, int index) =>
        Append(SectionId.Export).Name(Reserved + name).Bytes((byte)kind).Unsigned(index);

    /// <summary>Rewrites the module's own functions.</summary>
    /// <param name="replace">
    /// Gets each instruction that has an index, with its first index. Returns the instructions that replace
    /// it, or null to keep it.
    /// </param>
    internal void RewriteCode(Func<Opcode, int, WasmWriter?> replace)
    {
        var (decoder, body) = (new InstructionDecoder(), new WasmWriter());
        var section = module.Open(SectionId.Code);
        var count = section.ReadCount();
        var bodies = Replace(SectionId.Code, count);
        for (
            var function = module.Functions.Count - count;
            function < module.Functions.Count;
            function++
        )
        {
            var reader = new WasmReader(section.ReadSized());
            decoder.SkipLocals(ref reader);
            body.Clear();
            body.Bytes(reader.Since(0))
                .Bytes(Prologues.TryGetValue(function, out var first) ? first.Span : []);
            var copied = reader.Position;
            while (!reader.IsAtEnd)
            {
                var unchanged = reader.Since(copied);
                var opcode = decoder.Read(ref reader);
                if (
                    decoder.Operands is [var operand, ..]
                    && replace(opcode, (int)operand.Value) is { } code
                )
                {
                    body.Bytes(unchanged).Bytes(code.Span);
                    copied = reader.Position;
                }
            }

            bodies.Sized(body.Bytes(reader.Since(copied)).Span);
        }
    }

    /// <summary>
    /// Returns the module. Of its custom sections only the names remain, since code has moved.
    /// </summary>
    internal ReadOnlyMemory<byte> Finish()
    {
        var output = new WasmWriter(module.Bytes.Length + 1_024).Bytes(WasmModule.Header);
        foreach (var number in SectionOrder)
        {
            var id = (SectionId)number;
            if (id == SectionId.Start && Start is { } start)
            {
                output.Section(id, new WasmWriter().Unsigned(start).Span);
            }
            else if (id == SectionId.DataCount)
            {
                output.Section(
                    id,
                    new WasmWriter().Unsigned(Collect(SectionId.Data, out _, out _)).Span
                );
            }
            else if (
                id != SectionId.Start
                && Collect(id, out var own, out var added) is > 0 and var count
            )
            {
                var head = new WasmWriter().Unsigned(count).Span;
                output.Bytes(number).Unsigned(head.Length + own.Length + added.Length);
                output.Bytes(head).Bytes(own).Bytes(added);
            }
        }

        if (module.FindCustom("name") is { } names)
        {
            output.Section(SectionId.Custom, module.Open(names).Rest);
        }

        return output.Memory;
    }

    private int Collect(SectionId id, out ReadOnlySpan<byte> own, out ReadOnlySpan<byte> added)
    {
        var reader = module.Open(id);
        var isReplaced = _replaced.TryGetValue(id, out var replaced);
        var count = isReplaced ? replaced.Count : reader.ReadCount();
        own = isReplaced ? replaced.Items.Span : reader.Rest;
        added = _added.TryGetValue(id, out var more) ? more.Items.Span : [];
        return count + more.Count;
    }
}
