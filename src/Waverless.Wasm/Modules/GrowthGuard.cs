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

    /// <summary>
    /// Exported function that takes a function to call with the pages of all memories, at the start and after
    /// each growth. Absent if the module has neither.
    /// </summary>
    internal const string WatchExport = "watch";

    private readonly WasmModule _module;
    private readonly ModuleEditor _editor;
    private readonly int _refused;
    private readonly int _memoryBytes;
    private readonly int _heapBytes;
    private readonly int _setLimit;
    private readonly bool _reportsSize;
    private int? _watcher;

    private GrowthGuard(WasmModule module, bool reportsSize)
    {
        (_module, _editor, _reportsSize) = (module, new(module), reportsSize);
        _refused = _editor.AddGlobal(I64);
        _editor.Export(RefusedExport, ExternTypeKind.Global, _refused);
        if (module.Shape.IsStartedByHost)
        {
            (_memoryBytes, _heapBytes) = (_editor.AddGlobal(I64), _editor.AddGlobal(I64));
            _setLimit = _editor.AddGlobal(FuncRef);
            AddStart();
        }
    }

    internal static ReadOnlyMemory<byte> Apply(
        WasmModule module,
        bool reportsSize = true,
        bool addsReset = true
    )
    {
        var guard = new GrowthGuard(module, reportsSize);
        var calls = new WasmWriter?[module.Memories.Count];
        guard._editor.RewriteCode(
            (opcode, memory) =>
            {
                addsReset &= !GlobalReset.ChangesOtherState(opcode);
                return opcode == Opcode.MemoryGrow
                    ? calls[memory] ??= new WasmWriter().Op(Opcode.Call, guard.AddGrow(memory))
                    : null;
            }
        );
        if (addsReset)
        {
            var own = new WasmWriter().Const(0, is64Bit: true).Op(Opcode.GlobalSet, guard._refused);
            GlobalReset.Add(module, guard._editor, own);
        }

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
        ReportSize(code);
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
            AddSizes(code.Bytes(pages));
            code.Op(Opcode.GlobalGet, _memoryBytes).Const(SizeLimits.PageBytes, is64Bit: true);
            code.Op(Opcode.I64DivU).Op(Opcode.I64GtU).Bytes(refuse.Span);
        }

        SetLimit(code, _memoryBytes);
        code.Op(Opcode.LocalGet, 0).Op(Opcode.MemoryGrow, index).Op(Opcode.LocalTee, 1);
        SetLimit(code, _heapBytes);
        code.Const(-1, memory.Is64Bit)
            .Op(memory.Is64Bit ? Opcode.I64Eq : Opcode.I32Eq)
            .Bytes(refuse.Span);
        ReportSize(code);
        var type = memory.Is64Bit ? I64 : I32;
        return _editor.AddFunction(
            _editor.AddType([type], [type]),
            code.Op(Opcode.LocalGet, 1),
            type
        );
    }

    private void AddSizes(WasmWriter code)
    {
        foreach (var (index, limits) in _module.Memories.Index())
        {
            Widen(code.Op(Opcode.MemorySize, index), limits).Op(Opcode.I64Add);
        }
    }

    private void ReportSize(WasmWriter code)
    {
        if (_reportsSize)
        {
            var watcher = _watcher ??= AddWatcher();
            code.Op(Opcode.GlobalGet, watcher).Op(Opcode.RefIsNull).Op(Opcode.I32Eqz).If();
            AddSizes(code.Const(0, is64Bit: true));
            CallHost(code, watcher).End();
        }
    }

    private int AddWatcher()
    {
        var watcher = _editor.AddGlobal(FuncRef);
        var code = new WasmWriter().Op(Opcode.LocalGet, 0).Op(Opcode.GlobalSet, watcher);
        var function = _editor.AddFunction(_editor.AddType([FuncRef], []), code);
        _editor.Export(WatchExport, ExternTypeKind.Function, function);
        return watcher;
    }

    private WasmWriter CallHost(WasmWriter code, int global)
    {
        var type = _editor.AddType([I64], []);
        return code.Op(Opcode.GlobalGet, global)
            .Op(Opcode.RefCast)
            .Signed(type)
            .Op(Opcode.CallRef, type);
    }

    private void SetLimit(WasmWriter code, int bytes)
    {
        if (_module.Shape.Heap == HeapUse.Exceptions)
        {
            CallHost(code.Op(Opcode.GlobalGet, bytes), _setLimit);
        }
    }
}
