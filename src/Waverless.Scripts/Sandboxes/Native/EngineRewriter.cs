using Waverless.Wasm.Binary;
using Waverless.Wasm.Modules;
using Waverless.Wasm.Native;

namespace Waverless.Scripts.Sandboxes;

/// <summary>Checks that memory and globals are all the state of a module, and exports that state.</summary>
internal static class EngineRewriter
{
    /// <summary>Must be increased when modules are rewritten in another way.</summary>
    public const int Version = 1;

    public const string MemoryExport = "memory";

    private const int TableArgumentsMax = 4;

    public static IEnumerable<int> MutableGlobals(WasmModule module) =>
        module
            .Globals.Index()
            .Where(global => global.Item.IsMutable)
            .Select(global => global.Index);

    public static string GlobalExport(int index) => $"global{index}";

    public static string TableExport(string signature) => $"call {signature}";

    /// <summary>Returns the signatures with which the host can call functions of the first table.</summary>
    public static IEnumerable<string> TableSignatures(WasmModule module) =>
        Enumerable
            .Range(0, module.Tables.Count == 0 ? 0 : TableArgumentsMax + 1)
            .Select(count => new string('i', count))
            .SelectMany(parameters => new[] { parameters + ":", parameters + ":i" });

    /// <summary>Returns the module without its data, which images supply.</summary>
    /// <exception cref="NotSupportedException">The module has state that cannot be restored.</exception>
    public static ReadOnlyMemory<byte> Apply(WasmModule module)
    {
        if (FindObstacle(module) is { } obstacle)
        {
            throw Unsupported(obstacle);
        }

        var editor = new ModuleEditor(
            WasmModule.Read(GrowthGuard.Apply(module, reportsSize: false, addsReset: false))
        );
        editor.RewriteCode(
            (opcode, _) =>
                GlobalReset.ChangesOtherState(opcode) || opcode == Opcode.MemoryInit
                    ? throw Unsupported($"the instruction {opcode}")
                    : null
        );
        editor.Replace(SectionId.Data, 0);
        editor.Export(MemoryExport, ExternTypeKind.Memory, 0);
        foreach (var index in MutableGlobals(module))
        {
            editor.Export(GlobalExport(index), ExternTypeKind.Global, index);
        }

        foreach (var signature in TableSignatures(module))
        {
            AddTableCall(editor, signature);
        }

        return editor.Finish();
    }

    /// <summary>Returns the memory with which the original module starts.</summary>
    public static ImagePages ReadData(WasmModule module)
    {
        var segments = Array.FindAll(DataSegment.ReadAll(module), segment => segment.IsActive);
        var end = segments
            .Select(segment =>
                (segment.Address ?? throw Unsupported("data at a computed address"))
                + segment.Bytes.Length
            )
            .DefaultIfEmpty()
            .Max();
        var pages = (int)((end + ImagePages.PageBytes - 1) / ImagePages.PageBytes);
        var memory = new byte[pages * ImagePages.PageBytes];
        foreach (var segment in segments)
        {
            segment.Bytes.CopyTo(memory.AsMemory((int)segment.Address!));
        }

        return ImagePages.Create(
            (int)module.Shape.MemoryBytes,
            memory,
            [.. Enumerable.Range(0, pages)],
            [],
            []
        );
    }

    private static string? FindObstacle(WasmModule module) =>
        module.Memories is not [{ Is64Bit: false, Minimum: > 0 }]
        || module.Shape.MemoryBytes > NativeEngine.MemoryBytesMax
            ? "anything but one 32-bit memory that fits into a sandbox"
        : module.Start is not null ? "a start function"
        : module.Shape.Heap != HeapUse.None ? "exceptions or garbage-collected objects"
        : module.Shape.Imports.Any(import => import.Kind != ExternTypeKind.Function)
            ? "imports other than functions"
        : module.Globals.Exists(global => global.IsMutable && global.Type.Span[0] < 0x7c)
            ? "a mutable vector or reference"
        : null;

    private static void AddTableCall(ModuleEditor editor, string text)
    {
        var signature = FunctionSignature.Parse(text);
        byte[] parameters = [.. signature.Parameters.Select(_ => ModuleEditor.I32)];
        byte[] result = [.. signature.Results.Select(_ => ModuleEditor.I32)];
        var code = new WasmWriter();
        for (var index = 1; index <= parameters.Length; index++)
        {
            code.Op(Opcode.LocalGet, index);
        }

        code.Op(Opcode.LocalGet, 0).Op(Opcode.CallIndirect, editor.AddType(parameters, result), 0);
        var type = editor.AddType([ModuleEditor.I32, .. parameters], result);
        editor.Export(TableExport(text), ExternTypeKind.Function, editor.AddFunction(type, code));
    }

    private static NotSupportedException Unsupported(string what) =>
        new($"A script engine must not have {what}, because sandboxes could not be restored.");
}
