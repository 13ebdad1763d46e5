using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Apps;

/// <summary><c>waverless graph</c>: shows which functions start other functions.</summary>
internal static class GraphCommand
{
    public static Command Create()
    {
        var format = new Option<string>("--format")
        {
            Description = "text, dot (Graphviz) or mermaid (Markdown)",
            HelpName = "FORMAT",
            DefaultValueFactory = _ => "text",
        };
        format.AcceptOnlyFromAmong("text", "dot", "mermaid");
        var live = new Option<bool>("--live")
        {
            Description = "Also shows the current rates and the number of waiting events",
        };
        return new ToolCommand(
            "graph",
            "Shows which functions start others through keys or messages",
            "waverless graph --app shop --live",
            "waverless graph --format dot | dot -Tsvg > graph.svg"
        )
        {
            format,
            ScopeOptions.App,
            live,
        }.WithAction(
            async (run, ct) =>
            {
                var load = run.Get(live)
                    ? await run.Node.GetAsync<GraphLive>("graph/live", QueryText.None, ct)
                    : null;
                if (run.Output.IsJson && load is not null)
                {
                    run.Output.Json(load.Json);
                    return;
                }

                var response = await run.Node.GetAsync<GraphInfo>("graph", QueryText.None, ct);
                if (run.Output.IsJson)
                {
                    run.Output.Json(response.Json);
                    return;
                }

                var app = run.Get(ScopeOptions.App);
                var graph = EventGraph.Read(response.Value, app);
                graph = load is null ? graph : graph.With(GraphLoad.Read(load.Value));
                var text = run.Get(format) switch
                {
                    "dot" => GraphText.ToDot(graph),
                    "mermaid" => GraphText.ToMermaid(graph),
                    _ => GraphText.ToText(graph),
                };
                run.Output.Text(text);
            }
        );
    }
}
