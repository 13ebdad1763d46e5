using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Components.Parsing;
using Waverless.Wasm.Host;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Api;

/// <summary>The imports and exports of one component in Wasmtime's component API. Thread-safe.</summary>
internal sealed unsafe class ApiLinker : SafeHandleZeroOrMinusOneIsInvalid
{
    private readonly List<nint> _exports = [];
    private readonly nint _component;

    /// <exception cref="NativeWasmException">An import or export cannot be linked.</exception>
    internal ApiLinker(nint engine, nint component, ComponentPlan plan)
        : base(ownsHandle: true)
    {
        _component = component;
        SetHandle(ComponentNative.NewLinker(engine));
        try
        {
            Define(ComponentNative.RootScope(handle), plan.Graph.Imports);
            foreach (var entry in plan.Entries)
            {
                AddExport(AddExport(0, entry.Interface), entry.Function.Name);
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Creates an instance and finds the function of an entry. Returns an error, or 0.</summary>
    internal nint Instantiate(nint context, int entry, ComponentHandle* function)
    {
        ComponentHandle instance;
        var error = ComponentNative.Instantiate(handle, context, _component, &instance);
        var export = _exports[(entry * 2) + 1];
        return
            error != 0
            || ComponentNative.GetFunction(&instance, context, export, function) == NativeBool.True
            ? error
            : throw new AbiException("an export is missing");
    }

    protected override bool ReleaseHandle()
    {
        _exports.ForEach(ComponentNative.DeleteExport);
        ComponentNative.DeleteLinker(handle);
        return true;
    }

    private nint AddExport(nint parent, string name)
    {
        var bytes = Encoding.UTF8.GetBytes(name);
        var export = ComponentNative.FindExport(_component, parent, bytes, (nuint)bytes.Length);
        _exports.Add(
            export != 0
                ? export
                : throw new NativeWasmException(new(TrapCode.None, $"'{name}' is not exported"))
        );
        return export;
    }

    /// <summary>Defines items in a scope, and frees the scope.</summary>
    private static void Define(nint scope, ItemSet items)
    {
        try
        {
            foreach (var (name, item) in items)
            {
                NativeWasmException.ThrowIfError(Define(scope, Encoding.UTF8.GetBytes(name), item));
            }
        }
        finally
        {
            ComponentNative.DeleteScope(scope);
        }
    }

    private static nint Define(nint scope, byte[] name, object item)
    {
        var length = (nuint)name.Length;
        switch (item)
        {
            case ItemSet members:
                nint inner;
                NativeWasmException.ThrowIfError(
                    ComponentNative.AddScope(scope, name, length, &inner)
                );
                Define(inner, members);
                return 0;
            case GuestResource { Host: { } resource }:
                var type = ComponentNative.NewResourceType(resource.Id);
                var error = ComponentNative.AddResource(
                    scope,
                    name,
                    length,
                    type,
                    &Drop,
                    CallbackState.Keep(resource),
                    &CallbackState.Free
                );
                ComponentNative.DeleteResourceType(type);
                return error;
            case ImportedFunction function:
                var state = CallbackState.Keep(function.Host ?? item);
                return ComponentNative.AddFunction(
                    scope,
                    name,
                    length,
                    &Call,
                    state,
                    &CallbackState.Free
                );
            default:
                return 0;
        }
    }

    [UnmanagedCallersOnly]
    private static nint Call(
        nint state,
        nint context,
        nint type,
        NativeValue* arguments,
        nuint argumentCount,
        NativeValue* results,
        nuint resultCount
    ) => Enter(CallbackState.TargetOf(state), context, arguments, results, dropped: 0);

    [UnmanagedCallersOnly]
    private static nint Drop(nint state, nint context, uint dropped) =>
        Enter(CallbackState.TargetOf(state), context, null, null, dropped);

    [SuppressMessage("Design", "CA1031", Justification = "Exceptions must not reach native code.")]
    private static nint Enter(
        object target,
        nint context,
        NativeValue* arguments,
        NativeValue* result,
        uint dropped
    )
    {
        GuestContext? guest = null;
        try
        {
            guest = GuestContext.From(StoreNative.State(context));
            switch (target)
            {
                case WitFunction function:
                    guest
                        .States.Get<ApiInstance>()
                        .CallHost(guest, context, function, arguments, result);
                    return 0;
                case ImportedFunction unserved:
                    throw HostImport.Unserved(unserved);
                default:
                    guest.States.Get<HandleTable>().Drop(guest, (WitResource)target, dropped);
                    return 0;
            }
        }
        catch (Exception e)
        {
            HostImport.RecordFailure(guest, target, e);
            return HostEntry.NewError();
        }
    }
}
