using Waverless.Invocations;
using Waverless.Wasm.Components.Fusing;
using Waverless.Wasm.Host;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Modules;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Async;

/// <summary>A component that uses the asynchronous ABI of WASI 0.3, as one pre-linked module.</summary>
internal sealed unsafe class AsyncComponent : LoadedComponent
{
    private readonly List<(FusedImport Fused, PartImport Import)> _imports;

    /// <param name="plan">The checked component.</param>
    /// <param name="isOutline">Whether the module has only its declarations.</param>
    /// <param name="module">The core module that replaces the component.</param>
    /// <exception cref="NotFusableException">The component cannot become one module.</exception>
    internal AsyncComponent(ComponentPlan plan, bool isOutline, out ReadOnlyMemory<byte> module)
        : base(plan)
    {
        var graph = plan.Graph;
        var fuser = new ModuleFuser(graph, isOutline);
        var binder = new CallBinder(fuser);
        _imports = fuser.Imports.ConvertAll(fused => (fused, binder.BindImport(fused.Source)));
        foreach (var (fused, import) in _imports)
        {
            FusedPart.Require(
                (import.Signature ?? fused.Signature) == fused.Signature,
                $"it imports '{import.Name}' with the wrong core type"
            );
        }

        Exports = plan.Entries.ConvertAll(entry => binder.BindExport(entry.Lifted));
        Initializers = fuser
            .ExportInitializers()
            .ConvertAll(part => binder.BindPlain(part.Scope, part.Start));
        HasOwnStack =
        [
            .. binder.Parts.Keys.Select(part =>
                graph.Awaited.Contains(part) && graph.Blocking.Contains(part)
            ),
        ];
        StoreCount = 1 + HasOwnStack.Count(hasOwn => hasOwn);
        MemoryCount = StoreCount * Math.Max(1, fuser.MemoryCount);
        ExportCount = fuser.ExportCount;
        module = fuser.Finish();
    }

    /// <summary>The function of each entry of the plan.</summary>
    internal List<PartExport> Exports { get; }

    /// <summary>The start functions, in the order of their calls.</summary>
    internal List<PartExport> Initializers { get; }

    /// <summary>For each part, whether it can block while a part that has called it continues.</summary>
    internal bool[] HasOwnStack { get; }

    /// <summary>Number of instances of the module that an invocation needs.</summary>
    internal int StoreCount { get; }

    /// <summary>Number of memories in all instances of an invocation, but at least 1.</summary>
    internal int MemoryCount { get; }

    internal int ExportCount { get; }

    /// <summary>Returns the memory limit of each instance. The instances share the growth equally.</summary>
    internal long ShareOf(ModuleShape shape, long limit) =>
        shape.MemoryBytes + ((limit - shape.MemoryBytes) / StoreCount);

    internal override HostLinker CreateLinker(nint engine)
    {
        var linker = HostLinker.CreateEmpty(engine);
        foreach (var (fused, import) in _imports)
        {
            linker.Define(
                (ModuleFuser.ImportModule, fused.Name, FunctionSignature.Parse(fused.Signature)),
                &PartImport.OnCall,
                CallbackState.Keep(import),
                &CallbackState.Free
            );
        }

        return linker;
    }

    protected override InvocationResult? Run(
        GuestContext guest,
        in GuestInstance instance,
        int entry,
        out NativeFailure failure
    ) => throw new System.Diagnostics.UnreachableException();
}
