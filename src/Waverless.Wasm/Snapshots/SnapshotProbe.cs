using Waverless.Wasm.Binary;
using Waverless.Wasm.Native;
using static Waverless.Wasm.Binary.ModuleEditor;

namespace Waverless.Wasm.Snapshots;

/// <summary>
/// A copy of a module with exports through which <see cref="ProbedInstance"/> reads its state.
/// </summary>
internal sealed class SnapshotProbe
{
    private readonly ModuleEditor _editor;

    internal SnapshotProbe(SnapshotPlan plan)
    {
        var module = plan.Module;
        _editor = new(module);
        foreach (var (name, function) in plan.Go?.Functions ?? [])
        {
            var code = _editor.Prologues[function] = SetFlag(Calls[name] = AddFlag());
            if (name == GoProgram.Main && plan.StopsAtMain)
            {
                code.Op(Opcode.Unreachable);
            }
        }

        _editor.RewriteCode(Watch);
        foreach (var (index, global) in module.Globals.Index().Where(pair => pair.Item.IsMutable))
        {
            AddGetter(
                $"global{index}",
                [],
                global.Type.Span,
                new WasmWriter().Op(Opcode.GlobalGet, index)
            );
            HasReferences |= global.IsReference;
        }

        for (var index = 0; index < module.Memories.Count; index++)
        {
            _editor.Export($"memory{index}", ExternTypeKind.Memory, index);
        }

        if (HasReferences)
        {
            foreach (var (index, table) in module.Tables.Append(AddCatalog(module)).Index())
            {
                var type = table.Limits.Is64Bit ? I64 : I32;
                var element = new WasmWriter().Op(Opcode.LocalGet, 0).Op(Opcode.TableGet, index);
                AddGetter($"table{index}", [type], table.Type.Span, element);
                AddGetter($"size{index}", [], [type], new WasmWriter().Op(Opcode.TableSize, index));
            }
        }

        Module = WasmModule.Read(_editor.Finish());
    }

    internal WasmModule Module { get; }

    /// <summary>Whether the module can change references in tables or globals.</summary>
    internal bool HasReferences { get; private set; }

    /// <summary>For each watched function of Go, the global that a call sets.</summary>
    internal Dictionary<string, int> Calls { get; } = [];

    /// <summary>For each instruction that drops a segment, the global that it sets.</summary>
    internal Dictionary<(Opcode Opcode, int Segment), int> Drops { get; } = [];

    private static WasmWriter SetFlag(int flag) =>
        new WasmWriter().Const(1).Op(Opcode.GlobalSet, flag);

    private WasmWriter? Watch(Opcode opcode, int index)
    {
        HasReferences |=
            opcode
                is Opcode.TableSet
                    or Opcode.TableGrow
                    or Opcode.TableFill
                    or Opcode.TableCopy
                    or Opcode.TableInit;
        if (opcode is not (Opcode.DataDrop or Opcode.ElemDrop))
        {
            return null;
        }

        if (!Drops.TryGetValue((opcode, index), out var flag))
        {
            Drops[(opcode, index)] = flag = AddFlag();
        }

        return SetFlag(flag).Op(opcode, index);
    }

    private int AddFlag()
    {
        var flag = _editor.AddGlobal(I32);
        AddGetter($"global{flag}", [], [I32], new WasmWriter().Op(Opcode.GlobalGet, flag));
        return flag;
    }

    /// <summary>Adds a last table with all functions, in which a reference reveals its index.</summary>
    private WasmTable AddCatalog(WasmModule module)
    {
        var count = module.Functions.Count;
        var table = new WasmTable(new[] { FuncRef }, new((ulong)count, null, Is64Bit: false));
        table.Limits.Write(_editor.Append(SectionId.Table).Bytes(FuncRef));
        var segment = _editor.Append(SectionId.Element).Bytes(2).Unsigned(module.Tables.Count);
        segment.Const(0).End().Bytes(0).Unsigned(count);
        for (var index = 0; index < count; index++)
        {
            segment.Unsigned(index);
        }

        return table;
    }

    private void AddGetter(
        string name,
        ReadOnlySpan<byte> parameters,
        ReadOnlySpan<byte> result,
        WasmWriter code
    ) =>
        _editor.Export(
            name,
            ExternTypeKind.Function,
            _editor.AddFunction(_editor.AddType(parameters, result), code)
        );
}
