using System.Runtime.InteropServices;
using Waverless.Invocations;
using Waverless.Wasm.Components.Canonical;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Async;

/// <summary>An instance of the fused module, in which one or more parts run.</summary>
/// <remarks>
/// Wasmtime allows a store only one stack. A part that can block while its caller continues therefore has
/// an instance of its own, and a <see cref="SideThread"/> while it runs.
/// </remarks>
internal sealed unsafe class CoreStore(ComponentRun run, int exportCount, bool isSeparate)
    : IDisposable
{
    private readonly ExternHandle[] _exports = new ExternHandle[exportCount];
    private GuestInstance _instance;
    private SideThread? _thread;
    private int _directCalls;

    internal ref GuestInstance Instance => ref _instance;

    public void Dispose()
    {
        _thread?.Dispose();
        _instance.Close();
    }

    internal GuestMemory MemoryOf(FusedExport export)
    {
        var memory = Find(export).Memory;
        return new(
            InstanceNative.MemoryBytes(_instance.Context, &memory),
            InstanceNative.MemoryLength(_instance.Context, &memory)
        );
    }

    /// <exception cref="NativeWasmException">The function trapped.</exception>
    internal Outcome Call(FusedExport export, Span<RawValue> slots, bool canWait)
    {
        // Destructors can call each other through the host without entering the guest's code.
        if (!NativeStack.HasRoomFor(run.Guest.App.StackBytesMax))
        {
            throw new GuestFaultException(
                InvocationStatus.StackExhausted,
                "The calls between the component's parts are nested too deeply."
            );
        }

        var function = Find(export).Function;
        if (isSeparate && canWait && _directCalls == 0)
        {
            _thread ??= new SideThread(run, _instance.Context);
        }

        if (_thread is not null)
        {
            return Settle(_thread.Call(function, slots));
        }

        _directCalls++;
        var failure = Invoke(_instance.Context, function, slots);
        _directCalls--;
        return failure is null ? slots[0].I64 : throw new NativeWasmException(failure.Value);
    }

    internal Outcome Continue(long result) => Settle(_thread!.Continue(result));

    /// <summary>Calls a function on this thread. Returns null on success.</summary>
    internal static NativeFailure? Invoke(
        nint context,
        FunctionHandle function,
        Span<RawValue> slots
    )
    {
        nint trap = 0;
        fixed (RawValue* values = &MemoryMarshal.GetReference(slots))
        {
            var error = InstanceNative.Call(context, &function, values, (nuint)slots.Length, &trap);
            return error == 0 && trap == 0 ? null : NativeFailure.Take(error, trap);
        }
    }

    private Outcome Settle(Outcome outcome)
    {
        if (_thread!.IsIdle)
        {
            _thread.Dispose();
            _thread = null;
        }

        return outcome;
    }

    private ref ExternHandle Find(FusedExport export)
    {
        ref var found = ref _exports[export.Index];
        if (found.Function.StoreId == 0 && !_instance.Find(export.Name, out found))
        {
            throw new AbiException("an export is missing");
        }

        return ref found;
    }
}
