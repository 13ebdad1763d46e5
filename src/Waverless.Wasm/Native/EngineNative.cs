using System.Runtime.InteropServices;

namespace Waverless.Wasm.Native;

/// <summary>Imports of <c>wasm.h</c> and <c>wasmtime/engine.h</c> for engines.</summary>
internal static partial class EngineNative
{
    private const string Library = NativeLibraryName.Wasmtime;

    /// <summary>
    /// Creates an engine and takes ownership of the configuration. Aborts the process if this
    /// machine does not support the configuration.
    /// </summary>
    internal static nint New(nint config)
    {
        // The first engine installs Wasmtime's signal handlers.
        var engine = Create(config);
        DivisionSignal.UseNormalStack();
        return engine;
    }

    [LibraryImport(Library, EntryPoint = "wasm_engine_new_with_config")]
    private static partial nint Create(nint config);

    [LibraryImport(Library, EntryPoint = "wasm_engine_delete")]
    internal static partial void Delete(nint engine);

    [LibraryImport(Library, EntryPoint = "wasmtime_engine_increment_epoch")]
    internal static partial void IncrementEpoch(nint engine);
}
