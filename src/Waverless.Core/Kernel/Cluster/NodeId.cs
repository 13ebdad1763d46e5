namespace Waverless.Cluster;

/// <summary>Identifies a node. The cluster file assigns the number.</summary>
/// <param name="Value">The number of the node, 1 or greater.</param>
public readonly record struct NodeId(uint Value)
{
    /// <summary>Returns the number as text.</summary>
    public override string ToString() =>
        Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}
