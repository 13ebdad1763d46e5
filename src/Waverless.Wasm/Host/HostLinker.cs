using System.Text;
using Microsoft.Win32.SafeHandles;
using Waverless.Wasm.Modules;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Host;

/// <summary>
/// Native linker that contains all host functions. One linker is used for all modules of an engine,
/// because each module links only the functions that it imports. Immutable and thread-safe.
/// </summary>
internal sealed unsafe class HostLinker : SafeHandleZeroOrMinusOneIsInvalid
{
    private HostLinker(nint linker)
        : base(ownsHandle: true)
    {
        SetHandle(linker);
    }

    internal nint Pointer => handle;

    internal static HostLinker CreateEmpty(nint engine) => new(LinkerNative.New(engine));

    internal static HostLinker Create(nint engine)
    {
        var linker = CreateEmpty(engine);
        for (var index = 0; index < HostFunctions.All.Length; index++)
        {
            var (module, name, signature, _) = HostFunctions.All[index];
            linker.Define((module, name, signature), &HostEntry.Call, index, free: null);
        }

        return linker;
    }

    protected override bool ReleaseHandle()
    {
        LinkerNative.Delete(handle);
        return true;
    }

    /// <summary>Adds a function. Allowed only before the linker is used.</summary>
    internal void Define(
        (string Module, string Name, FunctionSignature Signature) function,
        delegate* unmanaged<nint, nint, RawValue*, nuint, nint> callback,
        nint state,
        delegate* unmanaged<nint, void> free
    )
    {
        var (space, name) = (
            Encoding.UTF8.GetBytes(function.Module),
            Encoding.UTF8.GetBytes(function.Name)
        );
        var type = NewType(function.Signature);
        nint error;
        fixed (byte* spaceBytes = space)
        fixed (byte* nameBytes = name)
        {
            error = LinkerNative.DefineFunction(
                handle,
                spaceBytes,
                (nuint)space.Length,
                nameBytes,
                (nuint)name.Length,
                type,
                callback,
                state,
                (nint)free
            );
        }

        TypeNative.DeleteFunction(type);
        NativeWasmException.ThrowIfError(error);
    }

    internal static nint NewType(FunctionSignature signature)
    {
        PointerVector parameters;
        PointerVector results;
        Fill(&parameters, signature.Parameters.AsSpan());
        Fill(&results, signature.Results.AsSpan());
        return TypeNative.NewFunction(&parameters, &results);
    }

    private static void Fill(PointerVector* into, ReadOnlySpan<WasmValueKind> kinds)
    {
        var values = stackalloc nint[kinds.Length + 1];
        for (var index = 0; index < kinds.Length; index++)
        {
            values[index] = TypeNative.NewValue((byte)kinds[index]);
        }

        TypeNative.NewValues(into, (nuint)kinds.Length, values);
    }
}
