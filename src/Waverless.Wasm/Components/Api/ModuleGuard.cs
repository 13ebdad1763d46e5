using Waverless.Wasm.Binary;
using Waverless.Wasm.Components.Parsing;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Api;

/// <summary>Adds the checks that the component API lacks to one valid core module.</summary>
/// <remarks>
/// The host cannot reach a component's core instances, and <c>realloc</c> cannot call the host. A failed
/// check therefore traps in a function whose name <see cref="ApiFailures"/> finds in the stack trace.
/// </remarks>
internal sealed class ModuleGuard(WasmModule module, CoreInstance[] instances, ApiFailures failures)
{
    private readonly ModuleEditor _editor = new(module);
    private readonly Dictionary<int, int> _targets = [];
    private readonly WasmWriter _names = new();
    private int _nameCount;

    internal WasmModule Module => module;

    /// <summary>Whether the module contains <c>memory.grow</c>. Set by <see cref="Apply"/>.</summary>
    internal bool CanGrow { get; private set; }

    /// <summary>For each imported function, what the instances receive for it.</summary>
    private IEnumerable<object?[]> Sources =>
        module
            .Shape.Imports.Where(import => import.Kind == ExternTypeKind.Function)
            .Select(import =>
                Array.ConvertAll(instances, core => core.FindImport(import.Module, import.Name))
            );

    /// <summary>Returns the changed module.</summary>
    internal ReadOnlyMemory<byte> Apply()
    {
        foreach (var (index, sources) in Sources.Index())
        {
            GuardImport(index, sources);
        }

        new ImportRedirector(module, _editor, _targets).Apply();
        var grows = new WasmWriter?[module.Memories.Count];
        _editor.RewriteCode(
            (opcode, index) =>
                opcode switch
                {
                    Opcode.MemoryGrow => grows[index] ??= new WasmWriter().Op(
                        Opcode.Call,
                        AddGrow(index)
                    ),
                    Opcode.Call
                    or Opcode.ReturnCall
                    or Opcode.RefFunc when _targets.TryGetValue(index, out var target) =>
                        new WasmWriter().Op(opcode, target),
                    _ => null,
                }
        );
        var functions = new WasmWriter().Unsigned(_nameCount).Bytes(_names.Span);
        var names = new WasmWriter().Name("name").Bytes(1).Sized(functions.Span);
        return new WasmWriter()
            .Bytes(_editor.Finish().Span)
            .Section(SectionId.Custom, names.Span)
            .Memory;
    }

    private static ImportedFunction? UnservedOf(object? source) =>
        source is LoweredFunction { Target: ImportedFunction { Host: null } function }
            ? function
            : null;

    private void GuardImport(int index, object?[] sources)
    {
        var code = new WasmWriter();
        if (sources.Select(UnservedOf).FirstOrDefault(found => found is not null) is { } unserved)
        {
            // Wasmtime would first copy the arguments, whose types and sizes the guest has chosen.
            _targets[index] = sources.All(source => UnservedOf(source) is not null)
                ? Add(
                    module.Functions[index],
                    code.Op(Opcode.Unreachable),
                    _ => HostImport.Unserved(unserved)
                )
                : throw new NotSupportedException(
                    $"it imports {unserved.Name}, which the host lacks."
                );
        }
    }

    private int AddGrow(int memory)
    {
        CanGrow = true;
        var is64Bit = module.Memories[memory].Is64Bit;
        var type = is64Bit ? ModuleEditor.I64 : ModuleEditor.I32;
        var code = new WasmWriter()
            .Op(Opcode.LocalGet, 0)
            .Op(Opcode.MemoryGrow, memory)
            .Op(Opcode.LocalTee, 0);
        code.Const(-1, is64Bit)
            .Op(is64Bit ? Opcode.I64Eq : Opcode.I32Eq)
            .If()
            .Op(Opcode.Unreachable)
            .End();
        return Add(
            _editor.AddType([type], [type]),
            code.Op(Opcode.LocalGet, 0),
            ApiComponent.OutOfMemory
        );
    }

    private int Add(int type, WasmWriter code, Func<GuestContext, Exception> failure)
    {
        var function = _editor.AddFunction(type, code);
        _names.Unsigned(function).Name(failures.AddGuard(failure));
        _nameCount++;
        return function;
    }
}
