using System.Collections.Immutable;

namespace Waverless.Apps;

/// <summary>Restricts the nodes on which a function may run.</summary>
public sealed record FunctionAffinity
{
    /// <summary>Allows all nodes that have the worker role.</summary>
    public static FunctionAffinity Anywhere { get; } = new();

    /// <summary>Tags that a node must have. All of them are required. Default: none.</summary>
    public ImmutableArray<string> Tags { get; init; } = [];

    /// <summary>Maximum number of nodes (<c>nodes: 3</c>). Null if unlimited.</summary>
    public int? NodesMax { get; init; }

    /// <summary>Ids of the allowed nodes (<c>nodes: 1,2,3</c>). Empty if all are allowed.</summary>
    public ImmutableArray<int> NodeIds { get; init; } = [];
}
