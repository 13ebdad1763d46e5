using Waverless.Apps;
using Waverless.Wasm.Binary;
using Waverless.Wasm.Modules;

namespace Waverless.Wasm.Loading;

/// <summary>A module or component that suits its manifest and is ready to be compiled.</summary>
internal sealed record CheckedGuest(
    ReadOnlyMemory<byte> Bytes,
    ModuleShape Shape,
    ModuleBinding Binding
)
{
    internal CheckedGuest(WasmModule module, ModuleBinding binding)
        : this(module.Bytes, module.Shape, binding) => Module = module;

    /// <summary>Null for a component that runs through the component API.</summary>
    internal WasmModule? Module { get; }

    /// <summary>The component that <see cref="Module"/> is the outline of. Empty for other guests.</summary>
    internal ReadOnlyMemory<byte> Source { get; init; }

    /// <summary>Returns the module with its code and data. Null unless the module is an outline.</summary>
    internal Func<WasmModule>? Complete { get; init; }

    /// <summary>
    /// Returns the initial size of the largest table, including the table of all functions that
    /// <see cref="Snapshots.SnapshotProbe"/> can add.
    /// </summary>
    internal ulong CountTableElements(AppManifest manifest) =>
        Math.Max(
            Shape.TableElements,
            manifest.Snapshot is null ? 0 : (ulong)(Module?.Functions.Count ?? 0)
        );
}
