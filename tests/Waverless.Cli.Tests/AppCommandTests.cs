using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Cli.Hosts;

namespace Waverless.Cli;

public sealed class AppCommandTests(ToolNode node) : IClassFixture<ToolNode>
{
    [Fact]
    public async Task The_apps_command_lists_all_apps_or_shows_a_single_app()
    {
        var all = (await node.Tool.RunAsync("apps", "--json")).Ends(ExitCode.Ok).Json;
        Assert.Contains(Names(all, "apps", "app"), name => name == "shop");

        var shown = (await node.Tool.RunAsync("apps", "shop")).Ends(ExitCode.Ok).Out;
        Assert.Contains("shop/order", shown, StringComparison.Ordinal);
        Assert.Contains("active", shown, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_functions_command_continues_after_a_page_token()
    {
        string[] line = ["functions", "--app", "shop", "--limit", "2", "--json"];
        var page = (await node.Tool.RunAsync(line)).Ends(ExitCode.Ok).Json;
        Assert.Equal(2, page.GetProperty("functions").GetArrayLength());
        var next = page.GetProperty("next").GetString()!;

        var rest = await node.Tool.RunAsync([.. line, "--after", next]);
        Assert.Empty(
            Names(rest.Ends(ExitCode.Ok).Json, "functions", "function")
                .Intersect(Names(page, "functions", "function"))
        );
    }

    [Fact]
    public async Task Invoke_prints_the_response_unchanged()
    {
        var response = await node.Tool.RunAsync("invoke", "shop/greet", "Ada");
        Assert.Equal("hello Ada"u8, response.Ends(ExitCode.Ok).Bytes);

        var piped = node.Tool with { Input = "Grace" };
        Assert.Equal(
            "hello Grace",
            (await piped.RunAsync("invoke", "shop/greet", "--file", "-")).Out
        );
    }

    [Fact]
    public async Task Invoke_notes_the_status_that_a_function_has_set()
    {
        await using var own = new ToolNode
        {
            Configure = w => w.AddFunction("own/find", () => Results.NotFound()),
        };
        await own.InitializeAsync();

        var response = await own.Tool.RunAsync("invoke", "own/find");

        Assert.Contains("status 404", response.Ends(ExitCode.Ok).Error, StringComparison.Ordinal);
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task Invoking_a_failing_function_exits_with_1_and_prints_the_reason()
    {
        var response = (await node.Tool.RunAsync("invoke", "shop/break")).Ends(ExitCode.Failed);
        Assert.Empty(response.Out);
        Assert.Contains("It is broken.", response.Error, StringComparison.Ordinal);

        var json = await node.Tool.RunAsync("invoke", "shop/break", "--json");
        Assert.Equal("Failed", json.Ends(ExitCode.Failed).Json.GetProperty("outcome").GetString());
    }

    [Fact]
    public async Task Graph_prints_text_dot_and_mermaid()
    {
        var text = (await node.Tool.RunAsync("graph", "--app", "shop")).Ends(ExitCode.Ok).Out;
        Assert.Contains("-> shop/bill  (set order_{})", text, StringComparison.Ordinal);

        var dot = (await node.Tool.RunAsync("graph", "--format", "dot")).Ends(ExitCode.Ok).Out;
        Assert.StartsWith("digraph", dot, StringComparison.Ordinal);
        Assert.Contains("\"shop/order\" -> \"shop/bill\"", dot, StringComparison.Ordinal);

        var mermaid = (await node.Tool.RunAsync("graph", "--format", "mermaid")).Ends(ExitCode.Ok);
        Assert.StartsWith("flowchart LR", mermaid.Out, StringComparison.Ordinal);
        Assert.Contains("-->|\"set order_{}\"|", mermaid.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Graph_with_the_live_option_prints_call_rates()
    {
        (await node.Tool.RunAsync("invoke", "shop/order", "live")).Ends(ExitCode.Ok);
        var live = await node.Tool.RunAsync("graph", "--app", "shop", "--live");
        Assert.Contains(
            live.Ends(ExitCode.Ok).Lines,
            line =>
                line.StartsWith("shop/order  ", StringComparison.Ordinal)
                && line.Contains("/s", StringComparison.Ordinal)
        );
        var json = (await node.Tool.RunAsync("graph", "--live", "--json")).Ends(ExitCode.Ok).Json;
        Assert.True(json.TryGetProperty("edges", out _));
    }

    [Fact]
    public async Task Apps_prints_a_manifest()
    {
        var response = await node.Tool.RunAsync("apps", "fn2", "--manifest");
        Assert.Contains("fn2", response.Ends(ExitCode.Ok).Out, StringComparison.Ordinal);
        (await node.Tool.RunAsync("apps", "--manifest")).Ends(ExitCode.Usage);
    }

    [Fact]
    public async Task Deploy_takes_a_folder_and_a_name()
    {
        var folder = Repository.PathOf("samples/QuickStart/apps/fn2");
        (await node.Tool.RunAsync("deploy", folder, "--name", "again")).Ends(ExitCode.Ok);
        var response = await node.Tool.RunAsync("invoke", "again/fn2");
        Assert.Equal("hello world", response.Ends(ExitCode.Ok).Out);
    }

    [Fact]
    public async Task Deploy_reports_manifest_errors_before_contacting_the_node()
    {
        var folder = Directory.CreateDirectory(Path.Combine(node.Tool.Folder, "wrong")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "app.yaml"), "fns:\n  a:\n    rcp:\n");
        var nowhere = node.Tool with { Node = new Uri("http://127.0.0.1:1") };

        var response = (await nowhere.RunAsync("deploy", "wrong")).Ends(ExitCode.Failed);
        Assert.Contains("app.yaml", response.Error, StringComparison.Ordinal);
        Assert.Contains("rcp", response.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rollback_without_an_earlier_version_exits_with_not_found()
    {
        var response = (await node.Tool.RunAsync("rollback", "fn2")).Ends(ExitCode.NotFound);
        Assert.Contains("fn2", response.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Remove_keeps_the_data_unless_it_is_asked_to_delete_it()
    {
        var folder = Repository.PathOf("samples/QuickStart/apps/fn2");
        (await node.Tool.RunAsync("deploy", folder, "--name", "leaving")).Ends(ExitCode.Ok);
        (await node.Tool.RunAsync("remove", "leaving")).Ends(ExitCode.Ok);
        var kept = await node.Tool.RunAsync("apps", "--removed");
        Assert.Contains("leaving", kept.Ends(ExitCode.Ok).Out, StringComparison.Ordinal);
        (await node.Tool.RunAsync("remove", "leaving", "--delete-data")).Ends(ExitCode.Ok);
        (await node.Tool.RunAsync("remove", "leaving")).Ends(ExitCode.NotFound);
    }

    private static IEnumerable<string> Names(JsonElement response, string list, string name) =>
        response
            .GetProperty(list)
            .EnumerateArray()
            .Select(item => item.GetProperty(name).GetString()!);
}
