using System.Collections.Immutable;
using Waverless.Wasm.Components;
using Waverless.Wasm.Snapshots;

namespace Waverless.Wasm.Loading;

/// <summary>Describes how a module is called. Created at deployment.</summary>
/// <param name="Abi">Calling convention.</param>
/// <param name="Initializer">
/// Export that is called first in each instance. Null if the module has none.
/// </param>
/// <param name="Functions">Functions in the order of the manifest.</param>
internal sealed record ModuleBinding(
    GuestAbi Abi,
    string? Initializer,
    ImmutableArray<FunctionBinding> Functions
)
{
    /// <summary>Null if the artifact is a core module.</summary>
    internal LoadedComponent? Component { get; init; }

    /// <summary>Null if instances do not start from a snapshot.</summary>
    internal SnapshotState? Snapshot { get; init; }

    /// <summary>Probable mistakes, for the user who deploys the app.</summary>
    internal ImmutableArray<string> Warnings { get; init; } = [];
}
