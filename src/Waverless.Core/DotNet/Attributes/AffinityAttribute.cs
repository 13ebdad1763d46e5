using Waverless.Runtime.Managed;

namespace Waverless.Functions;

/// <summary>
/// Restricts the nodes on which a function may run. On a class, the attribute applies to the methods
/// that have none of their own.
/// </summary>
/// <param name="tags">Tags that a node must have, at most 16.</param>
[AttributeUsage(AttributeTargets.Method | AttributeTargets.Class)]
public sealed class AffinityAttribute(params string[] tags) : Attribute, IInheritedSetting
{
    private int? _nodesMax;

    /// <summary>Tags that a node must have.</summary>
    public IReadOnlyList<string> Tags { get; } = tags;

    /// <summary>Maximum number of nodes.</summary>
    /// <value>1 to 1,024. Default: unlimited.</value>
    public int NodesMax
    {
        get => _nodesMax ?? default;
        set => _nodesMax = value;
    }

    /// <summary>Ids of the allowed nodes. Cannot be combined with <see cref="NodesMax"/>.</summary>
    /// <value>Default: all nodes.</value>
    public int[] NodeIds { get; set; } = [];

    /// <summary>Runs each key event once on every allowed worker, instead of on one of them.</summary>
    public bool EveryNode { get; set; }

    void IFunctionSetting.ApplyTo(SettingTarget target)
    {
        var function = target.IfUnset(nameof(FunctionBuilder.Affinity));
        function?.Affinity([.. Tags ?? []], _nodesMax, NodeIds);

        // A nearer affinity replaces the attribute of a class. For a method, it replaces only the nodes.
        if (EveryNode && (function is not null || !target.IsOfClass))
        {
            target.Function.RunsOnEveryNode();
        }
    }
}
