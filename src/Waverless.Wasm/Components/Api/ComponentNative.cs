using System.Runtime.InteropServices;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Api;

/// <summary><c>wasmtime_component_val_t</c>.</summary>
[StructLayout(LayoutKind.Explicit, Size = 32)]
internal unsafe struct NativeValue
{
    [FieldOffset(0)]
    internal WitKind Kind;

    /// <summary>A number, or whether a result is ok. Bytes beyond the type's size are undefined.</summary>
    [FieldOffset(8)]
    internal ulong Bits;

    /// <summary>Text, the name of a case, or the count and address of elements.</summary>
    [FieldOffset(8)]
    internal ByteVector Vector;

    [FieldOffset(8)]
    internal nint Resource;

    [FieldOffset(8)]
    internal NativeValue* OptionPayload;

    [FieldOffset(16)]
    internal NativeValue* ResultPayload;

    [FieldOffset(24)]
    internal NativeValue* VariantPayload;
}

/// <summary><c>wasmtime_component_valrecord_entry_t</c>.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct NativeField
{
    internal ByteVector Name;
    internal NativeValue Value;
}

/// <summary>Room for a <c>wasmtime_component_instance_t</c> or <c>wasmtime_component_func_t</c>.</summary>
[StructLayout(LayoutKind.Sequential, Size = 64)]
internal struct ComponentHandle
{
    internal ulong StoreId;
}

/// <summary>Imports of <c>wasmtime/component.h</c>.</summary>
internal static unsafe partial class ComponentNative
{
    private const string Library = NativeLibraryName.Wasmtime;

    [LibraryImport(Library, EntryPoint = "wasmtime_component_new")]
    internal static partial nint New(nint engine, byte* wasm, nuint length, nint* component);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_delete")]
    internal static partial void Delete(nint component);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_serialize")]
    internal static partial nint Serialize(nint component, ByteVector* into);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_deserialize")]
    internal static partial nint Deserialize(
        nint engine,
        byte* bytes,
        nuint length,
        nint* component
    );

    [LibraryImport(Library, EntryPoint = "wasmtime_component_get_export_index")]
    internal static partial nint FindExport(
        nint component,
        nint parent,
        ReadOnlySpan<byte> name,
        nuint length
    );

    [LibraryImport(Library, EntryPoint = "wasmtime_component_export_index_delete")]
    internal static partial void DeleteExport(nint export);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_linker_new")]
    internal static partial nint NewLinker(nint engine);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_linker_delete")]
    internal static partial void DeleteLinker(nint linker);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_linker_root")]
    internal static partial nint RootScope(nint linker);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_linker_instance_delete")]
    internal static partial void DeleteScope(nint scope);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_linker_instance_add_instance")]
    internal static partial nint AddScope(
        nint scope,
        ReadOnlySpan<byte> name,
        nuint length,
        nint* added
    );

    [LibraryImport(Library, EntryPoint = "wasmtime_component_linker_instance_add_func")]
    internal static partial nint AddFunction(
        nint scope,
        ReadOnlySpan<byte> name,
        nuint length,
        delegate* unmanaged<
            nint,
            nint,
            nint,
            NativeValue*,
            nuint,
            NativeValue*,
            nuint,
            nint> callback,
        nint state,
        delegate* unmanaged<nint, void> finalizer
    );

    [LibraryImport(Library, EntryPoint = "wasmtime_component_linker_instance_add_resource")]
    internal static partial nint AddResource(
        nint scope,
        ReadOnlySpan<byte> name,
        nuint length,
        nint type,
        delegate* unmanaged<nint, nint, uint, nint> destructor,
        nint state,
        delegate* unmanaged<nint, void> finalizer
    );

    internal static nint Instantiate(
        nint linker,
        nint context,
        nint component,
        ComponentHandle* instance
    )
    {
        var signalStack = SignalStack.Remember();
        var error = InstantiateNative(linker, context, component, instance);
        signalStack.FreeIfReplaced();
        return error;
    }

    [LibraryImport(Library, EntryPoint = "wasmtime_component_instance_get_func")]
    internal static partial NativeBool GetFunction(
        ComponentHandle* instance,
        nint context,
        nint export,
        ComponentHandle* function
    );

    internal static nint Call(
        ComponentHandle* function,
        nint context,
        NativeValue* arguments,
        nuint argumentCount,
        NativeValue* results,
        nuint resultCount
    )
    {
        var signalStack = SignalStack.Remember();
        var error = CallNative(function, context, arguments, argumentCount, results, resultCount);
        signalStack.FreeIfReplaced();
        return error;
    }

    [LibraryImport(Library, EntryPoint = "wasmtime_component_resource_type_new_host")]
    internal static partial nint NewResourceType(uint id);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_resource_type_delete")]
    internal static partial void DeleteResourceType(nint type);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_resource_host_new")]
    internal static partial nint NewResource(NativeBool isOwned, uint handle, uint type);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_resource_host_delete")]
    internal static partial void DeleteResource(nint resource);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_resource_host_rep")]
    internal static partial uint HandleOf(nint resource);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_resource_host_to_any")]
    internal static partial nint ToAny(nint context, nint resource, nint* any);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_resource_any_to_host")]
    internal static partial nint FromAny(nint context, nint any, nint* resource);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_vallist_new_uninit")]
    internal static partial void NewList(ByteVector* into, nuint count);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_valtuple_new_uninit")]
    internal static partial void NewTuple(ByteVector* into, nuint count);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_valrecord_new_uninit")]
    internal static partial void NewRecord(ByteVector* into, nuint count);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_valflags_new_uninit")]
    internal static partial void NewFlags(ByteVector* into, nuint count);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_val_new")]
    internal static partial NativeValue* Box(NativeValue* value);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_val_delete")]
    internal static partial void DeleteValue(NativeValue* value);

    [LibraryImport(Library, EntryPoint = "wasm_byte_vec_new")]
    internal static partial void NewText(ByteVector* into, nuint length, byte* text);

    [LibraryImport(Library, EntryPoint = "wasmtime_component_linker_instantiate")]
    private static partial nint InstantiateNative(
        nint linker,
        nint context,
        nint component,
        ComponentHandle* instance
    );

    [LibraryImport(Library, EntryPoint = "wasmtime_component_func_call")]
    private static partial nint CallNative(
        ComponentHandle* function,
        nint context,
        NativeValue* arguments,
        nuint argumentCount,
        NativeValue* results,
        nuint resultCount
    );
}
