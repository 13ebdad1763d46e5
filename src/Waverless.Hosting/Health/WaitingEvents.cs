using Waverless.Cluster;
using Waverless.Nodes;

namespace Waverless.Hosting.Health;

/// <summary>Describes the events that wait until an operator acts, for health and <c>doctor</c>.</summary>
internal static class WaitingEvents
{
    /// <summary>Maximum number of functions that a message names.</summary>
    private const int NamedMax = 10;

    /// <summary>Returns the functions, the reason and the remedy. Null if no event waits.</summary>
    public static string? Describe(Node node)
    {
        if (node.Events.Keeper.Suspended.Functions is { Count: > 0 } suspended)
        {
            return $"Suspended functions: {string.Join(", ", suspended.Take(NamedMax))}. The dead letters of "
                + "their apps have reached the size limit. Replay or drop some dead letters.";
        }

        if (node.Events.Awaited.Functions is { Count: > 0 } awaited)
        {
            return "Events are waiting for functions that no running host has: "
                + $"{string.Join(", ", awaited.Take(NamedMax))}. They become dead letters "
                + $"after {node.Events.Awaited.Timeout} ('Waverless:MissingFunctionTimeout').";
        }

        var affinities = node.Cluster?.FindUnmatchedAffinities(node.Catalog.Current);
        if (affinities?.Take(NamedMax).ToList() is [_, ..] reasons)
        {
            return $"{string.Join(" ", reasons)} Events wait until a worker matches. Start such a worker, or "
                + "change 'affinity'.";
        }

        return node.Missing.Functions is { Count: > 0 } gone
            ? "Timers or events are waiting for functions that do not exist: "
                + $"{string.Join(", ", gone.Take(NamedMax))}."
            : null;
    }
}
