using Waverless.Scripts.Engine;
using Waverless.Wasm.Binary;

namespace Waverless.Scripts.CSharp.Engine;

/// <summary>Makes a <c>when</c> clause that throws count as false, as in the host.</summary>
/// <remarks>
/// Mono lets the exception leave the filter, and then runs the filter again or uses an undefined result.
/// With this change, the frame of a filter appears to have one handler, which catches everything.
/// </remarks>
internal static class ThrowingFilters
{
    private const int ExceptionClassAddress = 895_872;
    private const int InterpretedFrame = 4;
    private const int InterpretedWithOneClause = (1 << 28) | 1;
    private const int HeaderBytes = 32;

    /// <summary>Unused memory for the description of a filter's code, which the clause follows.</summary>
    private const int CodeAddress = MonoPatch.PermitAddress + 16;
    private const int ClauseAddress = CodeAddress + HeaderBytes;

    /// <summary>Only a filter has its result at this distance from its frame.</summary>
    private const int ResultOffset = 40;

    /// <summary>A handler at this address is outside the filter, so the interpreter returns.</summary>
    private const int LastAddress = -1;

    private const byte I32 = ModuleEditor.I32;
    private const Opcode Load = (Opcode)0x28;
    private const Opcode Store = (Opcode)0x36;
    private const Opcode Add = (Opcode)0x6a;
    private const Opcode Copy = (Opcode)0xfc_000a;

    /// <summary>Adds wrappers, and returns their calls by the index of the wrapped function.</summary>
    public static Dictionary<int, WasmWriter> AddWrappers(
        ModuleEditor editor,
        Dictionary<string, int> symbols
    )
    {
        var (unwind, run) = (symbols["unwinder_unwind_frame"], symbols["mono_interp_exec_method"]);
        return new()
        {
            [unwind] = Wrap(unwind, 7, [I32], AddHandler()),
            [run] = Wrap(run, 3, [], DropException(symbols["mono_gchandle_free_internal"])),
        };

        WasmWriter Wrap(int function, int parameters, byte[] result, WasmWriter after)
        {
            var code = new WasmWriter();
            for (var local = 0; local < parameters; local++)
            {
                code.Get(local);
            }

            code.Op(Opcode.Call, function).Bytes(after.Span);
            var type = editor.AddType([.. Enumerable.Repeat(I32, parameters)], result);
            return new WasmWriter().Op(Opcode.Call, editor.AddFunction(type, code));
        }
    }

    private static WasmWriter AddHandler()
    {
        // The result has the kind at 0, the code at 4 and the frame at 36, if a frame was found.
        const int Result = 6;
        var code = new WasmWriter().Op(Opcode.LocalTee, 0).Get(0).If();
        code.Get(Result, 0).Const(InterpretedFrame).Op(Opcode.I32Eq).If();
        code.Get(Result, 36, 8).Get(Result, 36).Const(ResultOffset).Op(Add).Op(Opcode.I32Eq).If();
        code.Const(CodeAddress).Get(Result, 4).Const(HeaderBytes).Op(Copy, 0, 0);
        code.Const(CodeAddress).Const(InterpretedWithOneClause).Set(20);
        code.Get(Result).Const(CodeAddress).Set(4);

        // The fields are: the exception's slot (after the frame's own), end of 'try', handler, class.
        code.Const(ClauseAddress).Get(Result, 36, 4, 76).Set(4);
        code.Const(ClauseAddress).Const(LastAddress).Set(12);
        code.Const(ClauseAddress).Const(LastAddress).Set(16);
        code.Const(ClauseAddress).Const(ExceptionClassAddress).Op(Load, 2, 0).Set(40);
        return code.End().End().End();
    }

    private static WasmWriter DropException(int freeHandle)
    {
        // A thread that unwinds has: a flag, the handler's frame, address and clause, and the exception.
        const int Frame = 0;
        const int Thread = 1;
        var code = new WasmWriter().Get(Thread, 8).Const(LastAddress).Op(Opcode.I32Eq).If();
        code.Get(Thread, 4).Get(Frame).Op(Opcode.I32Eq).If();
        code.Get(Thread, 16).Op(Opcode.Call, freeHandle);
        for (var offset = 0; offset <= 16; offset += sizeof(int))
        {
            code.Get(Thread).Const(0).Set(offset);
        }

        return code.Get(Frame).Const(0).Set(ResultOffset).End().End();
    }

    private static WasmWriter Get(
        this WasmWriter code,
        int local,
        params ReadOnlySpan<int> offsets
    ) => MonoModule.Follow(code, local, offsets);

    private static WasmWriter Set(this WasmWriter code, int offset) => code.Op(Store, 2, offset);
}
