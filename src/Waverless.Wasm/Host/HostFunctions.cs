using System.Collections.Frozen;
using System.Collections.Immutable;
using Waverless.Wasm.Imports;
using Waverless.Wasm.Original;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Host;

/// <summary>All functions that guests can import. Immutable.</summary>
internal static class HostFunctions
{
    private static readonly FrozenDictionary<(string, string), int> Indexes;

    static HostFunctions()
    {
        All =
        [
            .. OriginalFunctions.All,
            .. VariableFunction.All,
            .. ProgressFunction.All,
            .. AssemblyScriptFunctions.All,
            .. WasiFunctions.All,
            .. ImportModule.All,
        ];
        Indexes = All.Select((function, index) => (function, index))
            .ToFrozenDictionary(
                pair => (pair.function.Module, pair.function.Name),
                pair => pair.index
            );
    }

    /// <summary>The functions. Native code identifies them by their index.</summary>
    internal static ImmutableArray<HostFunction> All { get; }

    /// <summary>Returns the index of a function. Null if the function does not exist.</summary>
    internal static int? Find(string module, string name) =>
        Indexes.TryGetValue((module, name), out var index) ? index : null;
}
