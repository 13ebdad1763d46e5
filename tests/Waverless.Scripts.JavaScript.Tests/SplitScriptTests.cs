using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Splitting;

namespace Waverless.Scripts.JavaScript;

[Collection(nameof(JavaScriptNode))]
public sealed class SplitScriptTests(JavaScriptNode node)
{
    [Fact]
    public async Task A_script_receives_parts_and_shares_as_text_even_if_they_are_JSON()
    {
        var ct = TestContext.Current.CancellationToken;
        var script = Script
            .JavaScript(
                """
                export const map = (part) => `${typeof part}\t${part.trim()}\n`;
                export const reduce = (share) => share.toUpperCase();
                """
            )
            .WithManifest(
                """
                fns:
                  map: {split: {size: 3B}}
                  reduce: {gather: {from: map, shares: 1, output: "all_{}_{}"}}
                """
            );
        var (host, app) = await node.DeployAsync(script);
        var runs = host.Services.GetRequiredService<ISplitRuns>();

        await runs.StartAsync($"{app}/map", new MemoryStream("12\nab\n"u8.ToArray()), "a", ct);
        var run = await runs.WaitAsync($"{app}/map", "a", ct);

        Assert.Null(run.Error);
        Assert.Equal("STRING\t12\nSTRING\tAB\n", await host.Store(app).GetTextAsync("all_a_0", ct));
    }

    [Fact]
    public async Task A_script_finds_the_source_and_the_parameters_in_its_request()
    {
        var ct = TestContext.Current.CancellationToken;
        var script = Script
            .JavaScript("export const map = (part, { request }) => `${request.query}\\t${part}`;")
            .WithManifest("fns: {map: {split: {content_type: text/csv}}}");
        var (host, app) = await node.DeployAsync(script);
        var runs = host.Services.GetRequiredService<ISplitRuns>();
        SplitInput[] inputs = [SplitInput.FromStream(new MemoryStream("a\r\n1"u8.ToArray()), "in")];
        var parameters = new Dictionary<string, string> { ["min"] = "5" };

        await runs.StartAsync($"{app}/map", inputs, "a", parameters, ct);
        await runs.WaitAsync($"{app}/map", "a", ct);

        using var result = new StreamReader(await runs.OpenResultAsync($"{app}/map", "a", ct));
        Assert.Equal("run=a&source=in&offset=3&min=5\ta\n1\n", await result.ReadToEndAsync(ct));
    }

    [Fact]
    public async Task A_script_returns_pairs_combines_them_and_receives_each_key_with_its_values()
    {
        var (run, output) = await RunAsync(
            """
            export const map = (part) => part.trim().split(/\s/).map((word) => [word, "1"]);
            export const join = (groups) => Object.entries(groups).map(([key, all]) => [key, all.join("")]);
            export const reduce = (groups) => groups;
            """,
            "join: {}, reduce: {gather: {from: map, grouped: true, combine: join, shares: 1, "
                + "output: 'all_{}_{}'}}"
        );

        Assert.Null(run.Error);
        Assert.Equal("a\t[\"11\",\"1\"]\nb\t[\"1\",\"11\"]\n", output);
    }

    [Theory]
    [InlineData("({ a: 1, b: 'x' })", "a\t1\nb\tx\na\t1\nb\tx\n")]
    [InlineData("['a', 'b']", "a\nb\na\nb\n")]
    public async Task An_object_or_array_reaches_the_next_function_as_lines(
        string returned,
        string lines
    )
    {
        var (_, output) = await RunAsync(
            $"export const map = () => {returned}; export const reduce = (share) => share;",
            "reduce: {gather: {from: map, shares: 1, output: 'all_{}_{}'}}"
        );

        Assert.Equal(lines, output);
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public async Task An_array_without_pairs_fails_the_run()
    {
        var (run, _) = await RunAsync(
            "export const map = () => [{ word: 'a', count: 1 }]; export const reduce = () => null;",
            "reduce: {gather: {from: map}}"
        );

        Assert.Contains("neither a pair nor a line", run.Error, StringComparison.Ordinal);
    }

    private async Task<(SplitRun Run, string? Output)> RunAsync(string code, string functions)
    {
        var ct = TestContext.Current.CancellationToken;
        var (host, app) = await node.DeployAsync(
            Script
                .JavaScript(code)
                .WithManifest("fns: {map: {split: {size: 6B}}, " + functions + "}")
        );
        var runs = host.Services.GetRequiredService<ISplitRuns>();
        await runs.StartAsync(
            $"{app}/map",
            new MemoryStream("a b a\nb b a\n"u8.ToArray()),
            "a",
            ct
        );
        var run = await runs.WaitAsync($"{app}/map", "a", ct);
        return (run, run.Outputs is [var key] ? await host.Store(app).GetTextAsync(key, ct) : null);
    }
}
