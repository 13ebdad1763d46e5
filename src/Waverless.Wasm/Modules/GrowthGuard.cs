using Waverless.Wasm.Binary;
using Waverless.Wasm.Native;
using static Waverless.Wasm.Binary.ModuleEditor;

namespace Waverless.Wasm.Modules;

/// <summary>Replaces each <c>memory.grow</c> of a valid module with a call of an appended function.</summary>
/// <remarks>
/// Wasmtime's C API has one limit, which applies to each memory and to the heap separately, and does not
/// report a refusal. The appended function records refusals and checks the sum of all memories. A module with
/// exceptions runs under the small limit of its heap, which the function lifts while a memory grows.
/// <see cref="Instances.InstanceLimits"/> is the host's side.
/// </remarks>
internal sealed class GrowthGuard
{
    /// <summary>Exported global with the pages of the last refused growth. 0 if none was refused.</summary>
    internal const string RefusedExport = "refused";

    /// <summary>
    /// Exported function that takes the bytes for memories, the bytes for the heap, and a function that sets
    /// Wasmtime's limit. It then runs the start function, which must not run without limits.
    /// </summary>
    internal const string StartExport = "start";

    private readonly WasmModule _module;
    private readonly ModuleEditor _editor;
    private readonly int _refused;
    private readonly int _memoryBytes;
    private readonly int _heapBytes;
    private readonly int _setLimit;

    private GrowthGuard(WasmModule module)
    {
        (_module, _editor) = (module, new(module));
        _refused = _editor.AddGlobal(I64);
        _editor.Export(RefusedExport, ExternTypeKind.Global, _refused);
        if (module.Shape.IsStartedByHost)
        {
            (_memoryBytes, _heapBytes) = (_editor.AddGlobal(I64), _editor.AddGlobal(I64));
            _setLimit = _editor.AddGlobal(FuncRef);
            AddStart();
        }
    }

    internal static ReadOnlyMemory<byte> Apply(WasmModule module)
    {
        var guard = new GrowthGuard(module);
        var calls = new WasmWriter?[module.Memories.Count];
        guard._editor.RewriteCode(
            (opcode, memory) =>
                opcode == Opcode.MemoryGrow
                    ? calls[memory] ??= new WasmWriter().Op(Opcode.Call, guard.AddGrow(memory))
                    : null
        );
        return guard._editor.Finish();
    }

    private static WasmWriter Widen(WasmWriter code, SizeLimits memory) =>
        memory.Is64Bit ? code : code.Op(Opcode.I64ExtendI32U);

    private void AddStart()
    {
        var code = new WasmWriter();
        code.Op(Opcode.LocalGet, 0).Op(Opcode.GlobalSet, _memoryBytes);
        code.Op(Opcode.LocalGet, 1).Op(Opcode.GlobalSet, _heapBytes);
        code.Op(Opcode.LocalGet, 2).Op(Opcode.GlobalSet, _setLimit);
        SetLimit(code, _heapBytes);
        if (_module.Start is { } start)
        {
            code.Op(Opcode.Call, start);
        }

        _editor.Start = null;
        var function = _editor.AddFunction(_editor.AddType([I64, I64, FuncRef], []), code);
        _editor.Export(StartExport, ExternTypeKind.Function, function);
    }

    private int AddGrow(int index)
    {
        var memory = _module.Memories[index];
        var pages = Widen(new WasmWriter().Op(Opcode.LocalGet, 0), memory).Span;
        var refuse = new WasmWriter().If().Bytes(pages).Op(Opcode.GlobalSet, _refused);
        refuse.Const(-1, memory.Is64Bit).Op(Opcode.Return).End();

        var code = new WasmWriter();
        if (_module.Memories.Count > 1)
        {
            // The sum can wrap only for a growth that Wasmtime refuses itself.
            code.Bytes(pages);
            foreach (var (other, limits) in _module.Memories.Index())
            {
                Widen(code.Op(Opcode.MemorySize, other), limits).Op(Opcode.I64Add);
            }

            code.Op(Opcode.GlobalGet, _memoryBytes).Const(SizeLimits.PageBytes, is64Bit: true);
            code.Op(Opcode.I64DivU).Op(Opcode.I64GtU).Bytes(refuse.Span);
        }

        SetLimit(code, _memoryBytes);
        code.Op(Opcode.LocalGet, 0).Op(Opcode.MemoryGrow, index).Op(Opcode.LocalTee, 1);
        SetLimit(code, _heapBytes);
        code.Const(-1, memory.Is64Bit)
            .Op(memory.Is64Bit ? Opcode.I64Eq : Opcode.I32Eq)
            .Bytes(refuse.Span);
        var type = memory.Is64Bit ? I64 : I32;
        return _editor.AddFunction(
            _editor.AddType([type], [type]),
            code.Op(Opcode.LocalGet, 1),
            type
        );
    }

    private void SetLimit(WasmWriter code, int bytes)
    {
        if (_module.Shape.Heap == HeapUse.Exceptions)
        {
            var type = _editor.AddType([I64], []);
            code.Op(Opcode.GlobalGet, bytes).Op(Opcode.GlobalGet, _setLimit);
            code.Op(Opcode.RefCast).Signed(type).Op(Opcode.CallRef, type);
        }
    }
}
