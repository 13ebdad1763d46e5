using System.Runtime.InteropServices;

namespace Waverless.Wasm.Native;

/// <summary>Native functions from <c>wasm.h</c> that create function types.</summary>
internal static unsafe partial class TypeNative
{
    private const string Library = NativeLibraryName.Wasmtime;

    /// <summary>Creates a function type and takes ownership of both vectors.</summary>
    [LibraryImport(Library, EntryPoint = "wasm_functype_new")]
    internal static partial nint NewFunction(PointerVector* parameters, PointerVector* results);

    [LibraryImport(Library, EntryPoint = "wasm_functype_delete")]
    internal static partial void DeleteFunction(nint function);

    [LibraryImport(Library, EntryPoint = "wasm_valtype_vec_new")]
    internal static partial void NewValues(PointerVector* into, nuint count, nint* items);

    [LibraryImport(Library, EntryPoint = "wasm_valtype_new")]
    internal static partial nint NewValue(byte kind);
}
