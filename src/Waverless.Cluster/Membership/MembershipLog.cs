using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Waverless.Messaging;

namespace Waverless.Cluster.Membership;

[ExcludeFromCodeCoverage]
internal static partial class MembershipLog
{
    [LoggerMessage(
        1700,
        LogLevel.Information,
        "Node {Node}: {Before} -> {After} (boot {Boot}, incarnation {Incarnation}): {Why}."
    )]
    public static partial void Changed(
        ILogger logger,
        NodeAddress node,
        string before,
        MemberState after,
        ulong boot,
        ulong incarnation,
        string why
    );

    [LoggerMessage(
        1701,
        LogLevel.Information,
        "Removed node {Node} from the membership view, because it was {State} for a long time."
    )]
    public static partial void Forgotten(ILogger logger, NodeAddress node, MemberState state);

    [LoggerMessage(
        1702,
        LogLevel.Warning,
        "Node {By} reported this node as {State} (incarnation {Incarnation}), but this node is "
            + "running and has refuted the report. "
            + ClusterDeadlines.Advice
    )]
    public static partial void Objected(
        ILogger logger,
        NodeId by,
        MemberState state,
        ulong incarnation
    );

    [LoggerMessage(
        1703,
        LogLevel.Critical,
        "Another process with the id {Node} was started later at {Address} (boot {Other}, "
            + "own boot {Own}). This process has left the cluster. Give it another id, or stop it."
    )]
    public static partial void Replaced(
        ILogger logger,
        NodeId node,
        NodeAddress address,
        ulong other,
        ulong own
    );

    [LoggerMessage(
        1704,
        LogLevel.Warning,
        "Ignored {What} from node {From} in the membership protocol."
    )]
    public static partial void Malformed(ILogger logger, NodeId from, string what);

    [LoggerMessage(
        1705,
        LogLevel.Information,
        "No node has confirmed within {Timeout} that this node is leaving. The other nodes will "
            + "report it as failed."
    )]
    public static partial void GoodbyeUnheard(ILogger logger, TimeSpan timeout);

    [LoggerMessage(1706, LogLevel.Error, "A handler for membership changes failed.")]
    public static partial void ListenerFailed(ILogger logger, Exception failure);
}
