using System.Globalization;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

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
                var response = await run.Node.GetAsync<CountsInfo>($"counts/{list}", query, ct);
                run.Output.PrintResponse(response, TableOf);
            }
        );

    private static TextTable TableOf(CountsInfo response)
    {
        var isPartial = !response.Complete || response.Silent is not null;
        var table = new TextTable("State", isPartial ? "At least" : "Count");
        foreach (var state in response.States)
        {
            table.Add(state.Key, state.Value.ToString(CultureInfo.InvariantCulture));
        }

        return table;
    }
}
