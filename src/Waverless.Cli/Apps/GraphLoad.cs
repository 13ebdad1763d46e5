using System.Text.Json;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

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
    /// <summary>
    /// Creates the labels from a node's JSON response. The result is empty if there is no response.
    /// </summary>
    public static GraphLoad Read(JsonElement json) =>
        new(
            json.List("functions")
                .ToDictionary(function => function.Text("function") ?? "", FormatFunction),
            json.List("edges")
                .ToDictionary(
                    edge => (edge.Text("from") ?? "", edge.Text("to") ?? ""),
                    edge => FormatEdge(edge)
                )
        );

    private static string FormatFunction(JsonElement function) =>
        $"{Units.Count(function.Number("ratePerSecond"))}/s"
        + (function.Number("p99Ms") is { } p99 ? $", p99 {Units.Duration(p99)}" : "")
        + (function.Number("failures") is > 0 and var failed ? $", {failed} failed" : "");

    private static string FormatEdge(JsonElement edge) =>
        $"{Units.Count(edge.Number("ratePerSecond"))}/s"
        + (
            edge.Number("backlog") is > 0 and var waiting
                ? $", {waiting} waiting, {Units.Duration(edge.Number("lagMs"))} behind"
                : ""
        );
}
