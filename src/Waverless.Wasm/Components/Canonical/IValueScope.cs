using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Canonical;

/// <summary>The memory and the handles that the values of a call refer to.</summary>
internal interface IValueScope : IByteSource
{
    ValueArena Values { get; }

    GuestMemory Memory { get; }

    /// <summary>Returns the resource, stream or future of a handle.</summary>
    WitValue LiftHandle(WitType type, uint handle);

    uint LowerHandle(WitType type, object value);

    /// <exception cref="NativeWasmException">The function trapped.</exception>
    void CallWithoutImports(FusedExport export, Span<RawValue> slots);
}
