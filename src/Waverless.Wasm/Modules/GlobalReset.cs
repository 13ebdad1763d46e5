using Waverless.Wasm.Binary;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Modules;

/// <summary>Lets the node reset a small module whose whole state is one memory and numeric globals.</summary>
internal static class GlobalReset
{
    /// <summary>Exported function that gives each global its initial value. Other modules lack it.</summary>
    internal const string Export = "reset";

    // With a larger memory, the creation of an instance is a small part of a call.
    private const int PagesMax = 4;

    /// <summary>Returns whether an instruction changes state that is neither memory nor a global.</summary>
    internal static bool ChangesOtherState(Opcode opcode) =>
        opcode
            is Opcode.TableSet
                or Opcode.TableGrow
                or Opcode.TableFill
                or Opcode.TableCopy
                or Opcode.TableInit
                or Opcode.ElemDrop
                or Opcode.DataDrop;

    /// <summary>Adds the export if the declarations allow it. The caller has checked the code.</summary>
    /// <param name="module">The original module.</param>
    /// <param name="editor">Receives the function.</param>
    /// <param name="code">Instructions that reset the globals of the node.</param>
    internal static void Add(WasmModule module, ModuleEditor editor, WasmWriter code)
    {
        if (
            module.Memories is not [{ Is64Bit: false, Minimum: <= PagesMax }]
            || module.Shape is not { Heap: HeapUse.None, IsStartedByHost: false }
            || module.Shape.FindMemory("memory") is null
            || module.Shape.Imports.Any(import => import.Kind != ExternTypeKind.Function)
            || module.Globals.Exists(global => global.IsMutable && global.IsReference)
            || module.Globals.Sum(global => global.Value.Length) > ushort.MaxValue
        )
        {
            return;
        }

        foreach (var (index, global) in module.Globals.Index().Where(one => one.Item.IsMutable))
        {
            // The last byte of an initial value is `end`.
            code.Bytes(global.Value.Span[..^1]).Op(Opcode.GlobalSet, index);
        }

        editor.Export(
            Export,
            ExternTypeKind.Function,
            editor.AddFunction(editor.AddType([], []), code)
        );
    }
}
