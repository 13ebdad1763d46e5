using System.Runtime.InteropServices;
using Waverless.Wasm.Binary;
using Waverless.Wasm.Loading;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Snapshots;

/// <summary>Writes a module whose initial state is the current state of an instance.</summary>
internal sealed class SnapshotWriter(SnapshotPlan plan, ProbedInstance instance)
{
    /// <summary>Maximum size of the memories in a snapshot, without the zeros at both ends.</summary>
    internal const int BytesMax = 256 << 20;

    private readonly WasmModule _module = plan.Module;
    private readonly ModuleEditor _editor = new(plan.Module);

    internal static SnapshotException TooLarge() =>
        new(
            $"the initialization uses more than {BytesMax >> 20} MiB of memory. Load less data in it"
        );

    /// <param name="start">Code that each instance runs first.</param>
    internal WasmModule Write(WasmWriter start)
    {
        WriteMemories();
        WriteGlobals();
        if (instance.InitialTables.Length > 0)
        {
            WriteTables();
        }

        foreach (var (opcode, segment) in instance.Drops)
        {
            start.Op(opcode, segment);
        }

        if (plan.Resume is { } resume)
        {
            start.Op(Opcode.Call, resume.Index);
        }

        _editor.Start = _editor.AddFunction(_editor.AddType([], []), start);
        if (plan.WriteEntry() is { } entry)
        {
            ReplaceEntry(_editor.AddFunction(_editor.AddType([], []), entry));
        }

        return WasmModule.Read(_editor.Finish());
    }

    private void ReplaceEntry(int function)
    {
        var exports = _editor.Replace(SectionId.Export, _module.Shape.Exports.Length);
        foreach (var (name, kind, _, index) in _module.Shape.Exports)
        {
            exports
                .Name(name)
                .Bytes((byte)kind)
                .Unsigned(name == ModuleInspector.StartExport ? function : index);
        }
    }

    private void WriteMemories()
    {
        // Code can refer to segments only if the module counts them. A used active segment is empty.
        var isCounted = _module.Sections.Exists(section => section.Id == SectionId.DataCount);
        var kept = isCounted ? DataSegment.ReadAll(_module) : [];
        var segments = _editor.Replace(SectionId.Data, kept.Length);
        Array.ForEach(
            kept,
            segment => segments.Bytes(1).Sized(segment.IsActive ? [] : segment.Bytes.Span)
        );

        var memories = _editor.Replace(SectionId.Memory, _module.Memories.Count);
        long total = 0;
        foreach (var (index, limits) in _module.Memories.Index())
        {
            var memory = instance.ReadMemory(index);
            (limits with { Minimum = (ulong)(memory.Length / SizeLimits.PageBytes) }).Write(
                memories
            );

            // One segment includes the gaps, because Wasmtime maps only dense data as copy-on-write.
            var address = Math.Max(memory.IndexOfAnyExcept((byte)0), 0);
            var used = memory[address..(memory.LastIndexOfAnyExcept((byte)0) + 1)];
            if ((total += used.Length) > BytesMax)
            {
                throw TooLarge();
            }

            _editor
                .Append(SectionId.Data)
                .Bytes(2)
                .Unsigned(index)
                .Const(address, limits.Is64Bit)
                .End()
                .Sized(used);
        }
    }

    private void WriteGlobals()
    {
        var globals = _editor.Replace(SectionId.Global, _module.Globals.Count);
        foreach (var (index, global) in _module.Globals.Index())
        {
            globals.Bytes(global.Type.Span).Unsigned(global.IsMutable ? 1 : 0);
            if (global.IsMutable)
            {
                WriteValue(globals, global.Type.Span, instance.ReadGlobal(index));
                KeepDeclared(global.Value.Span);
            }
            else
            {
                globals.Bytes(global.Value.Span);
            }
        }
    }

    /// <summary>
    /// Code can take a reference to a function only if a declaration mentions the function.
    /// </summary>
    private void KeepDeclared(ReadOnlySpan<byte> replaced)
    {
        if (replaced[0] == (byte)Opcode.RefFunc)
        {
            _editor.Append(SectionId.Element).Bytes(7, ModuleEditor.FuncRef, 1).Bytes(replaced);
        }
    }

    private void WriteTables()
    {
        var tables = _editor.Replace(SectionId.Table, _module.Tables.Count);
        foreach (var (index, table) in _module.Tables.Index())
        {
            var (before, after) = (instance.InitialTables[index], instance.ReadTable(index));
            tables.Bytes(table.Value.IsEmpty ? [] : [0x40, 0]).Bytes(table.Type.Span);
            (table.Limits with { Minimum = (ulong)after.Length }).Write(tables);
            tables.Bytes(table.Value.Span);
            for (var (start, end) = (0, 0); start < after.Length; start = ++end)
            {
                while (end < after.Length && (end >= before.Length || before[end] != after[end]))
                {
                    end++;
                }

                if (end > start)
                {
                    WriteElements(index, start, after[start..end]);
                }
            }
        }
    }

    private void WriteElements(int index, int start, long[] references)
    {
        // Wasmtime applies a plain list of functions while compiling, but expressions in each instance.
        var table = _module.Tables[index];
        var isPlain = table.Type.Span is [ModuleEditor.FuncRef] && !references.Contains(0);
        var segment = _editor.Append(SectionId.Element).Unsigned(isPlain ? 2 : 6).Unsigned(index);
        segment.Const(start, table.Limits.Is64Bit).End().Bytes(isPlain ? [0] : table.Type.Span);
        segment.Unsigned(references.Length);
        foreach (var reference in references)
        {
            _ = isPlain
                ? segment.Unsigned(instance.FunctionOf(reference))
                : WriteValue(segment, table.Type.Span, new() { I64 = reference });
        }
    }

    private WasmWriter WriteValue(WasmWriter into, ReadOnlySpan<byte> type, RawValue value)
    {
        var bytes = MemoryMarshal.AsBytes(new ReadOnlySpan<RawValue>(in value));
        _ = type[0] switch
        {
            ModuleEditor.I32 => into.Const(value.I32),
            ModuleEditor.I64 => into.Const(value.I64, is64Bit: true),
            0x7d => into.Op(Opcode.F32Const).Bytes(bytes[..4]),
            0x7c => into.Op(Opcode.F64Const).Bytes(bytes[..8]),
            0x7b => into.Op(Opcode.V128Const).Bytes(bytes),
            _ when value.I64 == 0 => into.Op(Opcode.RefNull)
                .Bytes(type.Length == 1 ? type : type[1..]),
            _ => into.Op(Opcode.RefFunc, instance.FunctionOf(value.I64)),
        };
        return into.End();
    }
}
