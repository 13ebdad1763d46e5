using Microsoft.Win32.SafeHandles;
using Waverless.Wasm.Components.Canonical;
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

    internal ModuleShape Shape { get; }

    /// <summary>Resolves the imports of a module that has already been validated.</summary>
    internal static PrelinkedModule Link(
        WasmEngine engine,
        CompiledModule module,
        PooledComponent? component = null
    )
    {
        using var own =
            component?.CreateLinker(engine.Pointer)
            ?? (
                module.Shape.Is64Bit ? WideImports.CreateLinker(engine.Pointer, module.Shape) : null
            );
        nint prelinked = 0;
        NativeWasmException.ThrowIfError(
            LinkerNative.Prelink((own ?? engine.Linker).Pointer, module.Pointer, &prelinked)
        );
        return new PrelinkedModule(prelinked, module.Shape);
    }

    protected override bool ReleaseHandle()
    {
        LinkerNative.DeletePrelinked(handle);
        return true;
    }
}
