using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Apps;

/// <summary>
/// Labels that show the current load on the functions and edges of the function graph.
/// </summary>
/// <param name="Functions">Load of each function, by address.</param>
/// <param name="Edges">Rate and backlog of each edge.</param>
internal sealed record GraphLoad(
    IReadOnlyDictionary<string, string> Functions,
    IReadOnlyDictionary<(string From, string To), string> Edges
)
{
    /// <summary>Creates the labels from a node's response.</summary>
    public static GraphLoad Read(GraphLive load) =>
        new(
            load.Functions.ToDictionary(function => function.Function, FormatFunction),
            load.Edges.ToDictionary(edge => (edge.From, edge.To), edge => FormatEdge(edge))
        );

    private static string FormatFunction(FunctionLoadInfo function) =>
        $"{Units.Count(function.RatePerSecond)}/s"
        + (function.P99Ms is { } p99 ? $", p99 {Units.Duration(p99)}" : "")
        + (function.Failures is > 0 and var failed ? $", {failed} failed" : "");

    private static string FormatEdge(EdgeLoadInfo edge) =>
        $"{Units.Count(edge.RatePerSecond)}/s"
        + (
            edge.Backlog is > 0 and var waiting
                ? $", {waiting} waiting, {Units.Duration(edge.LagMs)} behind"
                : ""
        );
}
