using Waverless.Hosting.Api;

namespace Waverless.Cli.Apps;

/// <summary>
/// Graph that shows which functions start which other functions. Covers one app or all apps.
/// </summary>
/// <param name="Functions">Addresses of the functions, sorted.</param>
/// <param name="Triggers">Triggers from outside, such as HTTP, by function.</param>
/// <param name="Edges">
/// Connections from a function to the functions that it starts, with the trigger.
/// </param>
/// <param name="Cycles">Groups of functions that start each other in a cycle.</param>
internal sealed record EventGraph(
    IReadOnlyList<string> Functions,
    IReadOnlyList<(string Function, string What)> Triggers,
    IReadOnlyList<(string From, string To, string What)> Edges,
    IReadOnlyList<string[]> Cycles
)
{
    /// <summary>
    /// Formatted load figures, by function. Functions that were not called have no entry.
    /// </summary>
    public IReadOnlyDictionary<string, string> Load { get; private init; } =
        new Dictionary<string, string>();

    private string[] Workflows { get; init; } = [];

    private string[] Splits { get; init; } = [];

    /// <summary>
    /// Returns the address of a function, followed by its load figures if there are any.
    /// </summary>
    public string Label(string function) =>
        function
        + (Workflows.Contains(function) ? " (workflow)" : "")
        + (Splits.Contains(function) ? " (splits)" : "")
        + (Load.TryGetValue(function, out var load) ? $"  {load}" : "");

    public static EventGraph Read(GraphInfo graph, string? app)
    {
        bool IsWanted(string function) =>
            app is null || function.StartsWith(app + "/", StringComparison.Ordinal);
        var edges = graph
            .Edges.Select(edge => (edge.From, edge.To, $"{edge.Kind} {edge.Change}"))
            .Concat(graph.Messages.Select(edge => (edge.From, edge.To, "message")))
            .Concat((graph.Gathers ?? []).Select(edge => (edge.From, edge.To, "gather")))
            .Where(edge => IsWanted(edge.From) || IsWanted(edge.To))
            .ToList();
        var functions = graph
            .Functions.Where(IsWanted)
            .Concat(edges.SelectMany(edge => new[] { edge.From, edge.To }))
            .Distinct()
            .Order(StringComparer.Ordinal)
            .ToList();
        return new EventGraph(
            functions,
            [
                .. from start in graph.Starts
                where functions.Contains(start.Function)
                select (start.Function, $"{start.Kind} {start.On}".TrimEnd()),
            ],
            edges,
            [.. graph.Cycles.Where(cycle => cycle.Any(functions.Contains))]
        )
        {
            Workflows = graph.Workflows ?? [],
            Splits = graph.Splits ?? [],
        };
    }

    /// <summary>Returns a copy of the graph with load figures.</summary>
    public EventGraph With(GraphLoad load) =>
        this with
        {
            Load = load.Functions,
            Edges =
            [
                .. Edges.Select(edge =>
                    load.Edges.TryGetValue((edge.From, edge.To), out var rate)
                        ? edge with
                        {
                            What = $"{edge.What}, {rate}",
                        }
                        : edge
                ),
            ],
        };
}
