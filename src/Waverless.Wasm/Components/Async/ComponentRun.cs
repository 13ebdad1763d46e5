using Waverless.Invocations;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Loading;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Async;

/// <summary>The parts and tasks of an asynchronous component during one invocation.</summary>
internal sealed class ComponentRun : IGuestState
{
    private readonly List<CoreStore> _stores = [];

    // Most components have one part, whose table the next invocation reuses.
    private readonly HandleTable _firstHandles = new();
    private NativeFailure? _trap;
    private object? _entry;

    internal GuestContext Guest { get; private set; } = null!;

    internal EventLoop Loop { get; private set; } = null!;

    internal HostCalls Calls { get; private set; } = null!;

    internal ValueArena Values { get; } = new();

    internal List<Part> Parts { get; } = [];

    /// <summary>The part whose core function is running. Null if there is none.</summary>
    internal Part? Current { get; set; }

    /// <summary>Number of borrows in the arguments of unfinished calls.</summary>
    internal int Lends { get; set; }

    /// <summary>The first trap of a core function, or the failure to create an instance.</summary>
    internal NativeFailure Trap => _trap ?? default;

    /// <summary>The instance that has failed, or else the first one.</summary>
    internal GuestInstance Instance =>
        (Current?.Store ?? _stores.FirstOrDefault())?.Instance ?? default;

    internal static ComponentRun Begin(GuestContext guest)
    {
        var run = guest.States.Get<ComponentRun>();
        run.Guest = guest;
        run.Loop = new(guest);
        run.Calls = new(guest);
        return run;
    }

    /// <summary>Creates the instances, and starts an entry. The loop must be current.</summary>
    /// <returns>The invocation's result. Null within it after a failed call.</returns>
    internal HostTask<InvocationResult?> Start(
        AsyncComponent component,
        PrelinkedModule module,
        int entry,
        long memoryBytesMax
    )
    {
        var bound = component.Plan.Entries[entry];
        _entry = bound.Function;
        var share = component.ShareOf(module.Shape, memoryBytesMax);
        Guest.InstanceMemory.HasSeveralStores = component.StoreCount > 1;
        var common = AddStore(component, module, share, isSeparate: false);
        var handlesMax = HandleTable.HandlesMax / component.HasOwnStack.Length;
        foreach (var hasOwnStack in component.HasOwnStack)
        {
            var handles = Parts.Count == 0 ? _firstHandles : new();
            handles.CountMax = handlesMax;
            handles.Attach(Guest.Account);
            Parts.Add(
                new(
                    this,
                    Parts.Count,
                    hasOwnStack ? AddStore(component, module, share, isSeparate: true) : common,
                    handles
                )
            );
        }

        common.Instance.Bind(Guest);
        component.Initializers.ForEach(start => Call(start));
        Guest.Host.InstanceReady();
        var export = new AsyncExport(this, component.Exports[entry]);
        return bound.Entry is AsyncEntry awaited
            ? RunAsync(awaited)
            : bound.Entry.Run(Guest, export);

        async HostTask<InvocationResult?> RunAsync(AsyncEntry awaited) =>
            await awaited.RunAsync(Guest, export);
    }

    /// <summary>Restarts the checks of the deadline after a wait.</summary>
    internal void Rearm() =>
        _stores.ForEach(store => StoreNative.SetEpochDeadline(store.Instance.Context, 1));

    /// <summary>Calls a function that is not <c>async</c> and has no result.</summary>
    internal void Call(PartExport function, params WitValue[] arguments) =>
        new GuestTask(
            Parts[function.Options.Part],
            function,
            new HostCaller(WitValue.Record(arguments))
        ).Start();

    /// <summary>Runs an import for the current part, and the host code that the import has woken.</summary>
    internal Outcome Serve(PartImport import, ReadOnlySpan<RawValue> slots)
    {
        try
        {
            if (Current is not { } part || part.Index != import.Part)
            {
                throw new AbiException("the function belongs to another part");
            }

            if (import.StaysInPart)
            {
                return import.Call(part, slots);
            }

            if (part.AreImportsBlocked)
            {
                throw new AbiException("the component called the host from realloc or post-return");
            }

            var outcome = import.Call(part, slots);
            Loop.RunHost();
            return outcome.Suspension is { } suspension ? part.Task!.Shorten(suspension) : outcome;
        }
        catch (AbiException e)
        {
            throw e.In(import.Name);
        }
    }

    /// <summary>Records why the invocation ends. Only the first reason is kept. Does not throw.</summary>
    internal void Fail(Exception reason)
    {
        if (reason is NativeWasmException native)
        {
            _trap ??= native.Failure;
        }
        else
        {
            HostImport.RecordFailure(Guest, _entry, reason);
        }
    }

    public void Attach(GuestAccount account) => Values.Account = account;

    /// <summary>Frees the instances, which the node counts until then.</summary>
    internal void CloseStores()
    {
        _stores.ForEach(store => store.Dispose());
        _stores.Clear();
    }

    public void Clear()
    {
        Parts.ForEach(part => part.Handles.Clear());
        Parts.Clear();
        Values.Reset();
        Loop = null!;
        Calls = null!;
        Current = null;
        Lends = 0;
        _trap = null;
    }

    private unsafe CoreStore AddStore(
        AsyncComponent component,
        PrelinkedModule module,
        long memoryBytesMax,
        bool isSeparate
    )
    {
        var store = new CoreStore(this, component.ExportCount, isSeparate);
        _stores.Add(store);
        ref var instance = ref store.Instance;
        instance.Open(module.Engine, Guest, memoryBytesMax);
        var isCreated = instance.Instantiate(module, Guest, out var failure);
        if (isCreated && isSeparate)
        {
            StoreNative.OnEpochDeadline(instance.Store, &SideThread.OnEpoch, Guest.State, 0);
        }

        return isCreated ? store : throw new NativeWasmException(failure);
    }
}
