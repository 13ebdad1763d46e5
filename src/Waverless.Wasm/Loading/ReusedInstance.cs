using Waverless.Wasm.Instances;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Loading;

/// <summary>An instance that is used for several invocations, with its guest context.</summary>
internal sealed class ReusedInstance(GuestContext guest)
{
    private GuestInstance _instance;

    internal GuestContext Guest { get; } = guest;

    /// <summary>Files that the last invocation left open. Null if there are none.</summary>
    internal Descriptor[]? Descriptors { get; set; }

    internal ref GuestInstance Instance => ref _instance;
}
