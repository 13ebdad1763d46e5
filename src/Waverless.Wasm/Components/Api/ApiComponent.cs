using System.Diagnostics.CodeAnalysis;
using Waverless.Invocations;
using Waverless.Wasm.Engine;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Modules;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Api;

/// <summary>A component that Wasmtime instantiates and calls through its component API.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The caller of Link disposes the linker.")]
internal sealed class ApiComponent(ComponentPlan plan, MemoryShares shares, ApiFailures failures)
    : LoadedComponent(plan)
{
    private ApiLinker? _linker;

    internal override bool UsesApi => true;

    private MemoryShares Shares => shares;

    internal static GuestFaultException OutOfMemory(GuestContext guest)
    {
        var limit = guest.Call.Function.Limits.Memory;
        var share = ((ApiComponent)guest.App.Component!).Shares.ShareOf(limit);
        return new(
            InvocationStatus.OutOfMemory,
            $"{guest.Call.Address} could not grow a memory. Each memory of the component can use {share} of "
                + $"{limit} bytes (limits: memory)."
        );
    }

    /// <summary>Links the compiled component. The caller disposes the result after the last call.</summary>
    internal ApiLinker Link(WasmEngine engine, CompiledModule component) =>
        _linker = new ApiLinker(engine.Pointer, component.Pointer, Plan);

    protected override unsafe InvocationResult? Run(
        GuestContext guest,
        in GuestInstance instance,
        int entry,
        out NativeFailure failure
    )
    {
        // The numbers of instances, tables and memories were checked at deployment.
        var share = shares.ShareOf(guest.Call.Function.Limits.Memory);
        StoreNative.Limit(instance.Store, share, WasmEngine.TableElementsMax, -1, -1, -1);
        ComponentHandle function;
        if (_linker!.Instantiate(instance.Context, entry, &function) is not 0 and var error)
        {
            failure = failures.Take(guest, error, isOfCall: false);
            return null;
        }

        guest.Host.InstanceReady();
        var running = guest.States.Get<ApiInstance>();
        running.Select(guest, instance.Context, function, Plan.Entries[entry].Function, failures);
        var result = Plan.Entries[entry].Entry.Run(guest, running);
        failure = running.Failure;
        return result;
    }
}
