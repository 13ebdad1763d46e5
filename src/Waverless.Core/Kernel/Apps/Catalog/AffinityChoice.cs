using System.Diagnostics.CodeAnalysis;
using Waverless.Cluster;

namespace Waverless.Apps;

/// <summary>The nodes that match a function's affinity, or the reason why there are none.</summary>
/// <param name="Cluster">The matching nodes. Null if there are none.</param>
/// <param name="Reason">The condition that no node meets. Null if there are matching nodes.</param>
internal readonly record struct AffinityChoice(ClusterSnapshot? Cluster, string? Reason)
{
    /// <summary>Whether any node matches the function's affinity.</summary>
    [MemberNotNullWhen(true, nameof(Cluster))]
    [MemberNotNullWhen(false, nameof(Reason))]
    public bool HasNodes => Cluster is not null;
}
