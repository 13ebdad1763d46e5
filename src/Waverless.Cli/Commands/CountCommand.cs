using System.Globalization;
using System.Text.Json;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.Commands;

/// <summary>Creates the commands that count workflows and jobs.</summary>
internal static class CountCommand
{
    /// <param name="list"><c>workflows</c> or <c>jobs</c>.</param>
    public static ToolCommand Create(string list) =>
        new ToolCommand("count", $"Counts {list} by state", $"waverless {list} count --app shop")
        {
            ScopeOptions.App,
            ScopeOptions.Function,
        }.WithAction(
            async (run, ct) =>
            {
                var query = QueryText.Of(
                    ("app", run.Get(ScopeOptions.App)),
                    ("function", run.Get(ScopeOptions.Function))
                );
                var answer = await run.Node.GetAsync($"counts/{list}", query, ct);
                run.Output.PrintResponse(answer, () => TableOf(answer));
            }
        );

    private static TextTable TableOf(JsonElement answer)
    {
        var isPartial = !answer.Flag("complete") || answer.TryGetProperty("silent", out _);
        var table = new TextTable("State", isPartial ? "At least" : "Count");
        foreach (var state in answer.GetProperty("states").EnumerateObject())
        {
            table.Add(state.Name, state.Value.GetInt64().ToString(CultureInfo.InvariantCulture));
        }

        return table;
    }
}
