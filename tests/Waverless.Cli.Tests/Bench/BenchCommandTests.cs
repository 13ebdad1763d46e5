using System.Text.Json;
using Waverless.Cli.Hosts;

namespace Waverless.Cli.Bench;

public sealed class BenchCommandTests(ToolNode node) : IClassFixture<ToolNode>
{
    private static readonly string[] Short = ["--for", "300ms", "--warm-up", "0s"];

    [FullRunFact]
    public async Task Bench_writes_a_json_result_file_and_a_self_contained_html_page()
    {
        string[] line = ["bench", "shop/greet", "Ada", "--rate", "50,100", "--out", "steps.json"];
        (await node.Tool.RunAsync([.. line, .. Short])).Ends(ExitCode.Ok);
        string[] more = ["bench", "fn2/fn2", "--callers", "2", "--label", "load=high"];
        string[] append = ["--out", "steps.json", "--append"];
        (await node.Tool.RunAsync([.. more, .. append, .. Short])).Ends(ExitCode.Ok);

        var path = Path.Combine(node.Tool.Folder, "steps.json");
        var ct = TestContext.Current.CancellationToken;
        using var json = JsonDocument.Parse(await File.ReadAllTextAsync(path, ct));
        var schemaFile = Repository.PathOf("docs/schema/bench-result.schema.json");
        using var schema = JsonDocument.Parse(await File.ReadAllTextAsync(schemaFile, ct));
        Assert.Empty(new JsonSchema(schema.RootElement).Check(json.RootElement));

        var file = await ResultFiles.ReadAsync(path, ct);
        Assert.Equal([15, 30], file.Runs.Take(2).Select(run => run.Requests));
        Assert.Equal([0, 0, 0], file.Runs.Select(run => run.Errors));
        Assert.Equal("high", file.Runs[2].Label("load"));
        Assert.All(file.Runs, run => Assert.Equal(run.Requests, run.Histogram!.Sum(b => b.Count)));

        var page = await File.ReadAllTextAsync(Path.ChangeExtension(path, ".html"), ct);
        Assert.Contains("<svg", page, StringComparison.Ordinal);
        Assert.DoesNotContain("http://", page, StringComparison.Ordinal);
        Assert.DoesNotContain("https://", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Bench_fails_and_reports_the_status_codes_when_every_call_fails()
    {
        string[] line = ["bench", "fn2/fn2", "--header", "Host: ", "--json"];
        var response = await node.Tool.RunAsync([.. line, .. Short]);

        var run = response.Ends(ExitCode.Failed).Json.GetProperty("runs")[0];
        Assert.Equal(30, run.GetProperty("failures").GetProperty("400").GetInt64());
        Assert.False(run.TryGetProperty("latency", out _));
    }

    [Fact]
    public async Task An_unknown_unreachable_or_invalid_target_fails_before_any_load()
    {
        var response = (await node.Tool.RunAsync("bench", "shop/nowhere")).Ends(ExitCode.NotFound);
        Assert.Contains("shop/nowhere", response.Error, StringComparison.Ordinal);
        (await node.Tool.RunAsync("bench", "127.0.0.1:1/a/b")).Ends(ExitCode.Unreachable);
        (await node.Tool.RunAsync("bench", "http://")).Ends(ExitCode.Usage);
    }

    [Fact]
    public async Task A_target_can_be_a_host_port_and_path_without_a_scheme()
    {
        var target = $"{node.Tool.Node!.Authority}/fn2/fn2";
        (await new ToolSession().RunAsync(["bench", target, .. Short])).Ends(ExitCode.Ok);
    }

    [Theory]
    [InlineData("--method", "GE T")]
    [InlineData("--type", "text")]
    [InlineData("--out", "page.html")]
    [InlineData("--pid", "2147483647")]
    [InlineData("--rate", "fast")]
    [InlineData("--rate", "100,0")]
    [InlineData("--callers", "0")]
    [InlineData("--label", "high")]
    [InlineData("--header", "none")]
    [InlineData("--for", "1ms")]
    public async Task An_invalid_option_value_is_a_usage_error(string option, string value) =>
        (await node.Tool.RunAsync("bench", "fn2/fn2", option, value)).Ends(ExitCode.Usage);
}
