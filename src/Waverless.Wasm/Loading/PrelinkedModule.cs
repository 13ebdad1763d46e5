using Microsoft.Win32.SafeHandles;
using Waverless.Wasm.Engine;
using Waverless.Wasm.Host;
using Waverless.Wasm.Modules;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Loading;

/// <summary>
/// A module whose imports are already resolved and checked, which makes instantiation fast.
/// </summary>
internal sealed unsafe class PrelinkedModule : SafeHandleZeroOrMinusOneIsInvalid
{
    private PrelinkedModule(nint prelinked, ModuleShape shape)
        : base(ownsHandle: true)
    {
        SetHandle(prelinked);
        Shape = shape;
    }

    internal nint Pointer => handle;

    internal nint Engine { get; private init; }

    /// <summary>False if an instance has state in the host, or takes scarce address space.</summary>
    internal bool MayHaveSpares { get; private init; }

    internal ModuleShape Shape { get; }

    /// <summary>Null until a context prepares a spare instance of the module.</summary>
    internal Instances.InitialMemory? InitialMemory { get; set; }

    /// <summary>Resolves the imports of a module that has already been validated.</summary>
    /// <remarks>Disposes <paramref name="componentLinker"/>, which replaces the engine's linker.</remarks>
    internal static PrelinkedModule Link(
        WasmEngine engine,
        CompiledModule module,
        HostLinker? componentLinker = null
    )
    {
        using var own =
            componentLinker
            ?? (
                module.Shape.Is64Bit ? WideImports.CreateLinker(engine.Pointer, module.Shape) : null
            );
        var mayHaveSpares = engine.Plan.IsPooled && own is null && !module.Shape.IsStartedByHost;
        return Link(engine.Pointer, module, own ?? engine.Linker, mayHaveSpares);
    }

    internal static PrelinkedModule Link(
        nint engine,
        CompiledModule module,
        HostLinker linker,
        bool mayHaveSpares
    )
    {
        nint prelinked = 0;
        NativeWasmException.ThrowIfError(
            LinkerNative.Prelink(linker.Pointer, module.Pointer, &prelinked)
        );
        return new PrelinkedModule(prelinked, module.Shape)
        {
            Engine = engine,
            MayHaveSpares = mayHaveSpares,
        };
    }

    protected override bool ReleaseHandle()
    {
        LinkerNative.DeletePrelinked(handle);
        return true;
    }
}
