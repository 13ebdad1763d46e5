using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Mvc.ApiExplorer;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Hosting.Views;
using Waverless.Runtime;
using Waverless.Splitting;

namespace Waverless.AspNetCore.Management;

/// <summary>The management API shows the runs and the graph of functions that split.</summary>
public sealed class SplitRunRoutesTests
{
    private const string Root = "/_waverless/api/v1/";
    private const string Runs = "runs/app/map";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Runs_are_listed_in_pages_and_shown_with_their_outputs()
    {
        await using var node = await StartAsync();
        foreach (var name in (string[])["b", "a-1", "a"])
        {
            await RunAsync(node, name, "one\ntwo\n");
        }

        var first = await GetAsync(node, $"{Runs}?limit=1");
        var rest = await GetAsync(node, $"{Runs}?limit=2&after={first.GetProperty("next")}");
        var shown = await GetAsync(node, $"{Runs}/b");

        Assert.Equal(["a"], NamesOf(first));
        Assert.Equal(["a-1", "b"], NamesOf(rest));
        Assert.False(rest.TryGetProperty("next", out _));
        Assert.Equal("""["all_b_0"]""", shown.GetProperty("outputs").GetRawText());
        Assert.Equal(
            """[{"function":"map","done":2,"total":2},{"function":"reduce","done":1,"total":1}]""",
            shown.GetProperty("stages").GetRawText()
        );
        Assert.DoesNotContain("app/map", (await GetAsync(node, "doctor")).GetRawText());
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter)]
    public async Task The_filter_finds_a_failed_run_with_its_part()
    {
        await using var node = await StartAsync();
        await RunAsync(node, "a", "one\n");
        await RunAsync(node, "b", "one\nbad\n");

        var found = await GetAsync(node, $"{Runs}?state=running,failed");

        var run = Assert.Single(found.GetProperty("runs").EnumerateArray());
        Assert.Equal("map", run.GetProperty("failedFunction").GetString());
        Assert.Equal(1, run.GetProperty("failedPart").GetInt32());
    }

    [Fact]
    public async Task A_cancellation_ends_the_run_and_is_audited()
    {
        await using var node = await StartAsync();
        var runs = node.Services.GetRequiredService<ISplitRuns>();
        using var paused = await node.Client.PostAsync(
            Root + "flow/pause?function=app/reduce",
            null,
            Ct
        );
        using var input = new MemoryStream("one\n"u8.ToArray());
        await runs.StartAsync("app/map", input, "a", Ct);

        using var first = await node.Client.DeleteAsync($"{Root}{Runs}/a", Ct);
        var ended = await runs.WaitAsync("app/map", "a", Ct);
        using var second = await node.Client.DeleteAsync($"{Root}{Runs}/a", Ct);

        Assert.Equal(SplitRunState.Cancelled, ended.State);
        Assert.True((await first.JsonAsync()).GetProperty("cancelled").GetBoolean());
        Assert.False((await second.JsonAsync()).GetProperty("cancelled").GetBoolean());
        await Eventually.HoldsAsync(async () =>
            (await GetAsync(node, "audit"))
                .GetRawText()
                .Contains($"{Runs}/a", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Unknown_names_and_filters_are_refused()
    {
        await using var node = await StartAsync();
        string[] missing = ["none/map", "app/none", "app/reduce", "app/map.run", "app/map/none"];
        string[] invalid = ["?state=done", "?state=", "?limit=0", "?after=a_b", "?name=a", "/a_b"];

        foreach (var path in missing)
        {
            using var response = await node.Client.GetAsync($"{Root}runs/{path}", Ct);
            await response.ProblemAsync(404, "not_found");
        }

        foreach (var rest in invalid)
        {
            using var response = await node.Client.GetAsync(Root + Runs + rest, Ct);
            Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        }
    }

    [Fact]
    public async Task A_page_ends_after_the_maximum_number_of_examined_runs()
    {
        var all =
            from number in AsyncEnumerable.Range(1, SplitRunResponses.ExaminedMax + 1)
            select new SplitRun
            {
                Name = $"{number}",
                State = SplitRunState.Succeeded,
                Stages = [],
            };

        var page = await SplitRunResponses.TakePageAsync(all, [SplitRunState.Failed], limit: 1);

        Assert.Empty(page.Runs);
        Assert.Equal($"{SplitRunResponses.ExaminedMax}", page.Next);
    }

    [Fact]
    public async Task The_graph_connects_the_declared_functions_without_the_built_in_ones()
    {
        await using var node = await StartAsync();

        var graph = await GetAsync(node, "graph");

        string TextOf(string name) => graph.GetProperty(name).GetRawText();
        Assert.Equal("""["app/load","app/map","app/publish","app/reduce"]""", TextOf("functions"));
        Assert.Equal("""["app/map"]""", TextOf("splits"));
        Assert.Equal("""[{"from":"app/map","to":"app/reduce"}]""", TextOf("gathers"));
        Assert.Equal(
            ["app/load app/map", "app/reduce app/publish"],
            from edge in graph.GetProperty("edges").EnumerateArray()
            select $"{edge.GetProperty("from")} {edge.GetProperty("to")}"
        );
        Assert.Equal("[]", TextOf("messages"));
        Assert.Equal("[]", TextOf("cycles"));
        Assert.DoesNotContain("~split", graph.GetRawText());
    }

    [Fact]
    public async Task The_api_description_is_that_of_the_upload_and_not_of_a_part()
    {
        await using var node = await StartAsync();

        var upload = node
            .Services.GetRequiredService<IApiDescriptionGroupCollectionProvider>()
            .ApiDescriptionGroups.Items.SelectMany(group => group.Items)
            .Single(one => one.RelativePath == "app/map");

        Assert.Equal(
            ["run String", "wait String", "body Stream"],
            upload.ParameterDescriptions.Select(one => $"{one.Name.Trim()} {one.Type.Name}")
        );
        Assert.Equal(
            [200, 202, 400, 409, 413],
            upload.SupportedResponseTypes.Select(one => one.StatusCode)
        );
        Assert.All(upload.SupportedResponseTypes, one => Assert.Equal(typeof(void), one.Type));
    }

    private static Task<WebNode> StartAsync() =>
        WebNode.StartAsync(waverless =>
            waverless
                .AddFunction("app/load", (FunctionContext _) => "", f => f.Post().Writes("text_{}"))
                .AddFunction(
                    "app/map",
                    (string part) =>
                        part == "bad\n" ? throw new InvalidOperationException("bad") : part,
                    f => f.Post().SplitsInput(size: 4, key: "text_{run}").Retry(attempts: 1)
                )
                .AddFunction(
                    "app/reduce",
                    (string share) => share,
                    f => f.GathersFrom("map", shares: 1, output: "all_{run}_{share}")
                )
                .AddFunction("app/publish", () => "", f => f.OnSet("all_{}_{}"))
                .Services.AddEndpointsApiExplorer()
        );

    private static async Task RunAsync(WebNode node, string name, string text)
    {
        using var input = new StringContent(text);
        using var response = await node.Client.PostAsync(
            $"/app/map?run={name}&wait=cascade",
            input,
            Ct
        );
        var fails = text.Contains("bad", StringComparison.Ordinal);
        Assert.Equal(fails ? 500 : 200, (int)response.StatusCode);
    }

    private static async Task<JsonElement> GetAsync(WebNode node, string path)
    {
        using var response = await node.Client.GetAsync(Root + path, Ct);
        response.EnsureSuccessStatusCode();
        return await response.JsonAsync();
    }

    private static IEnumerable<string?> NamesOf(JsonElement page) =>
        page.GetProperty("runs")
            .EnumerateArray()
            .Select(run => run.GetProperty("name").GetString());
}
