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
}
