using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components.Parsing;

/// <summary>The wiring of a component, with every alias and nested component resolved.</summary>
internal sealed class ComponentGraph
{
    internal ItemSet Imports { get; } = [];

    internal ItemSet Exports { get; set; } = [];

    /// <summary>Instances of core modules, in the order of their creation.</summary>
    internal List<CoreInstance> Instances { get; } = [];

    /// <summary>The functions through which one part of the component calls another.</summary>
    internal List<CoreExport> Callees { get; } = [];

    /// <summary>Whether the component needs the asynchronous ABI, which Wasmtime's C API lacks.</summary>
    internal bool IsAsync { get; set; }

    /// <summary>The parts whose <c>async</c> functions another part calls.</summary>
    internal HashSet<IndexSpaces> Awaited { get; } = [];

    /// <summary>The parts that can wait for another part without returning to the host.</summary>
    internal HashSet<IndexSpaces> Blocking { get; } = [];
}

/// <summary>The exports of an instance or instance type, or the arguments of an instantiation.</summary>
internal sealed class ItemSet() : OrderedDictionary<string, object>(StringComparer.Ordinal)
{
    /// <summary>Size of the items' types when all their references are expanded.</summary>
    internal long Parts { get; set; }
}

/// <summary>A module or a component, with the scope that its outer aliases refer to.</summary>
internal sealed record Definition(Sort Sort, ReadOnlyMemory<byte> Bytes, IndexSpaces? Outer);

/// <summary>A resource type that a component imports or defines.</summary>
internal sealed class GuestResource
{
    /// <summary>The host's type. Null if the component defines the resource.</summary>
    internal WitResource? Host { get; private set; }

    /// <summary>The part that defines the resource. Null if the component imports the resource.</summary>
    internal IndexSpaces? Scope { get; init; }

    internal CoreExport? Destructor { get; init; }

    /// <summary>Finds the host's type in the first interface that names the resource.</summary>
    internal void Bind(WitInterface? host, string name) =>
        Host ??= host?.FindType(name)?.Resource ?? new UnknownResource(name);
}

/// <summary>A function that a component imports.</summary>
internal sealed class ImportedFunction(GuestSignature signature)
{
    internal GuestSignature Signature => signature;

    /// <summary>Whether core code can call the function.</summary>
    internal bool IsUsed { get; set; }

    /// <summary>The implementation. Null if the host has none.</summary>
    internal WitFunction? Host { get; set; }

    /// <summary>Name for messages.</summary>
    internal string Name { get; set; } = "";
}

/// <summary>Options of <c>canon lift</c> and <c>canon lower</c>.</summary>
internal readonly record struct CanonicalOptions(
    bool IsUtf8,
    CoreExport? Memory,
    CoreExport? Realloc,
    CoreExport? PostReturn
)
{
    /// <summary>The part that contains the definition. Null in a module.</summary>
    internal IndexSpaces? Scope { get; init; }

    internal bool IsAsync { get; init; }

    internal CoreExport? Callback { get; init; }
}

internal sealed record LiftedFunction(
    CoreExport Core,
    CanonicalOptions Options,
    GuestSignature Signature
);

/// <summary>A core function that calls an imported or a lifted function.</summary>
internal sealed record LoweredFunction(object Target, CanonicalOptions Options);

/// <summary>The core function <c>resource.drop</c>, <c>resource.new</c> or <c>resource.rep</c>.</summary>
internal sealed record ResourceFunction(GuestResource Resource, ResourceOperation Operation)
{
    /// <inheritdoc cref="CanonicalOptions.Scope"/>
    internal IndexSpaces? Scope { get; init; }
}

internal enum ResourceOperation
{
    New = 2,
    Drop = 3,
    Rep = 4,
}

/// <summary>An instance of a core module.</summary>
internal sealed class CoreInstance(
    ReadOnlyMemory<byte> module,
    ItemSet arguments,
    IndexSpaces scope
)
{
    /// <summary>Identifies the component instance that contains this instance.</summary>
    internal IndexSpaces Scope => scope;

    internal ReadOnlyMemory<byte> Module => module;

    /// <summary>Returns an export of an instance or an <see cref="ItemSet"/>. Null if missing.</summary>
    internal static object? ExportOf(object? instance, string name) =>
        instance is CoreInstance core
            ? new CoreExport(core, name)
            : (instance as ItemSet)?.GetValueOrDefault(name);

    internal object? FindImport(string space, string name) =>
        ExportOf(arguments.GetValueOrDefault(space), name);
}

internal sealed record CoreExport(CoreInstance Instance, string Name);
