using System.Globalization;
using System.Text;

namespace Waverless.Cli.Apps;

/// <summary>Writes the event graph in one of three formats: plain text, Graphviz or Mermaid.</summary>
internal static class GraphText
{
    public static string ToText(EventGraph graph)
    {
        if (graph.Functions.Count == 0)
        {
            return "No functions.";
        }

        var text = new StringBuilder();
        foreach (var function in graph.Functions)
        {
            text.Append(graph.Label(function)).Append('\n');
            foreach (var (_, what) in graph.Triggers.Where(start => start.Function == function))
            {
                text.Append("  started by ").Append(what).Append('\n');
            }

            foreach (var (_, to, what) in graph.Edges.Where(edge => edge.From == function))
            {
                text.Append("  -> ").Append(to).Append("  (").Append(what).Append(")\n");
            }
        }

        foreach (var cycle in graph.Cycles)
        {
            text.Append("cycle: ").AppendJoin(" -> ", cycle.Append(cycle[0])).Append('\n');
        }

        return text.ToString().TrimEnd();
    }

    public static string ToDot(EventGraph graph)
    {
        var text = new StringBuilder("digraph waverless {\n  rankdir=LR;\n  node [shape=box];\n");
        foreach (var function in graph.Functions)
        {
            text.Append("  ")
                .Append(Quoted(function))
                .Append(" [label=")
                .Append(Quoted(graph.Label(function)))
                .Append("];\n");
        }

        foreach (var (from, to, what) in graph.Edges)
        {
            text.Append("  ")
                .Append(Quoted(from))
                .Append(" -> ")
                .Append(Quoted(to))
                .Append(" [label=")
                .Append(Quoted(what))
                .Append("];\n");
        }

        return text.Append('}').ToString();
    }

    public static string ToMermaid(EventGraph graph)
    {
        var text = new StringBuilder("flowchart LR");
        var names = graph
            .Functions.Select((function, index) => (function, index))
            .ToDictionary(
                item => item.function,
                item => "f" + item.index.ToString(CultureInfo.InvariantCulture)
            );
        foreach (var function in graph.Functions)
        {
            text.Append("\n  " + names[function] + "[" + Escaped(graph.Label(function)) + "]");
        }

        foreach (var (from, to, what) in graph.Edges)
        {
            text.Append("\n  " + names[from] + " -->|" + Escaped(what) + "| " + names[to]);
        }

        return text.ToString();
    }

    private static string Quoted(string text) =>
        $"\"{text.Replace("\\", "\\\\", Ordinal).Replace("\"", "\\\"", Ordinal)}\"";

    /// <summary>Quotes a label for Mermaid. Quotation marks in the label become <c>#quot;</c>.</summary>
    private static string Escaped(string text) => '"' + text.Replace("\"", "#quot;", Ordinal) + '"';

    private const StringComparison Ordinal = StringComparison.Ordinal;
}
