using System.Runtime.InteropServices;

namespace Waverless.Wasm.Native;

/// <summary>Native functions for the instances, functions and memories of a store.</summary>
internal static unsafe partial class InstanceNative
{
    private const string Library = NativeLibraryName.Wasmtime;

    internal static nint Instantiate(
        nint prelinked,
        nint context,
        InstanceHandle* instance,
        nint* trap
    )
    {
        var signalStack = SignalStack.Remember();
        var error = InstantiateNative(prelinked, context, instance, trap);
        signalStack.FreeIfReplaced();
        return error;
    }

    [LibraryImport(Library, EntryPoint = "wasmtime_instance_export_get")]
    internal static partial NativeBool Export(
        nint context,
        InstanceHandle* instance,
        byte* name,
        nuint nameLength,
        ExternHandle* export
    );

    [LibraryImport(Library, EntryPoint = "wasmtime_instance_export_nth")]
    internal static partial NativeBool ExportAt(
        nint context,
        InstanceHandle* instance,
        nuint index,
        byte** name,
        nuint* nameLength,
        ExternHandle* export
    );

    internal static nint Call(
        nint context,
        FunctionHandle* function,
        RawValue* argumentsAndResults,
        nuint length,
        nint* trap
    )
    {
        var signalStack = SignalStack.Remember();
        var error = CallNative(context, function, argumentsAndResults, length, trap);
        signalStack.FreeIfReplaced();
        return error;
    }

    [LibraryImport(Library, EntryPoint = "wasmtime_memory_data")]
    [SuppressGCTransition]
    internal static partial byte* MemoryBytes(nint context, MemoryHandle* memory);

    [LibraryImport(Library, EntryPoint = "wasmtime_memory_data_size")]
    [SuppressGCTransition]
    internal static partial nuint MemoryLength(nint context, MemoryHandle* memory);

    [LibraryImport(Library, EntryPoint = "wasmtime_caller_context")]
    [SuppressGCTransition]
    internal static partial nint CallerContext(nint caller);

    [LibraryImport(Library, EntryPoint = "wasmtime_caller_export_get")]
    internal static partial NativeBool CallerExport(
        nint caller,
        byte* name,
        nuint nameLength,
        ExternHandle* export
    );

    [LibraryImport(Library, EntryPoint = "wasmtime_global_get")]
    internal static partial void GetGlobal(nint context, GlobalHandle* global, TypedValue* value);

    [LibraryImport(Library, EntryPoint = "wasmtime_global_set")]
    internal static partial nint SetGlobal(nint context, GlobalHandle* global, TypedValue* value);

    [LibraryImport(Library, EntryPoint = "wasmtime_func_new_unchecked")]
    internal static partial void NewFunction(
        nint context,
        nint type,
        delegate* unmanaged<nint, nint, RawValue*, nuint, nint> callback,
        nint state,
        nint finalizer,
        FunctionHandle* function
    );

    [LibraryImport(Library, EntryPoint = "wasmtime_func_to_raw")]
    internal static partial nint FunctionToRaw(nint context, FunctionHandle* function);

    [LibraryImport(Library, EntryPoint = "wasmtime_instance_pre_instantiate")]
    private static partial nint InstantiateNative(
        nint prelinked,
        nint context,
        InstanceHandle* instance,
        nint* trap
    );

    [LibraryImport(Library, EntryPoint = "wasmtime_func_call_unchecked")]
    private static partial nint CallNative(
        nint context,
        FunctionHandle* function,
        RawValue* argumentsAndResults,
        nuint length,
        nint* trap
    );
}
