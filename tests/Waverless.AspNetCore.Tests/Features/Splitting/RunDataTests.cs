using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Splitting;

namespace Waverless.AspNetCore.Management;

/// <summary>The result and the failing parts of a run over HTTP.</summary>
public sealed class RunDataTests
{
    private const string Run = "/_waverless/api/v1/runs/app/map/a";

    private static readonly string[] Lines = [.. Enumerable.Range(100, 200).Select(n => $"{n}")];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_uploader_and_an_operator_get_the_result_with_whole_lines()
    {
        await using var node = await StartAsync();

        using var response = await UploadAsync(node, "&wait=result", string.Join('\n', Lines));
        var uploaded = await response.Content.ReadAsStringAsync(Ct);

        Assert.Equal(Lines, uploaded.Split('\n').Order(StringComparer.Ordinal));
        Assert.True(response.Headers.CacheControl!.NoStore);
        Assert.Equal(uploaded, await node.Client.GetStringAsync($"{Run}/result", Ct));
    }

    [Fact]
    public async Task Only_an_operator_gets_a_result_that_is_stored_in_output_keys()
    {
        await using var node = await StartAsync("all_{run}_{share}");

        using var refused = await UploadAsync(node, "&wait=result", "one\n");
        using var response = await UploadAsync(node, "&wait=cascade", string.Join('\n', Lines));

        Assert.Equal(HttpStatusCode.BadRequest, refused.StatusCode);
        Assert.Contains("output keys of", await refused.Content.ReadAsStringAsync(Ct));
        var result = await node.Client.GetStringAsync($"{Run}/result", Ct);
        Assert.Equal(Lines, result.Split('\n').Order(StringComparer.Ordinal));
    }

    [Fact]
    [ExpectsLog(LogId.ManagementRefused)]
    public async Task The_role_view_gets_neither_the_result_nor_a_part()
    {
        await using var node = await StartAsync(role: ManagementRole.View);
        using var response = await UploadAsync(node, "&wait=cascade", "one\n");

        foreach (var data in (string[])["result", "parts/0"])
        {
            using var refused = await node.Client.GetAsync($"{Run}/{data}", Ct);
            Assert.Equal(HttpStatusCode.Forbidden, refused.StatusCode);
        }
    }

    [Fact]
    public async Task A_result_with_a_changed_output_is_refused_or_breaks_the_connection()
    {
        await using var node = await StartAsync("all_{run}_{share}");
        using var response = await UploadAsync(node, "&wait=cascade", string.Join('\n', Lines));
        var store = node.Services.GetRequiredKeyedService<IKvStore>("app");

        await store.DeleteAsync("all_a_3", ct: Ct);
        await Assert.ThrowsAsync<HttpRequestException>(() =>
            node.Client.GetStringAsync($"{Run}/result", Ct)
        );

        await store.DeleteAsync("all_a_0", ct: Ct);
        using var refused = await node.Client.GetAsync($"{Run}/result", Ct);
        await refused.ProblemAsync(409, "write_refused");
    }

    [Fact]
    [ExpectsLog(Faults.Functions)]
    public async Task A_failing_part_shows_its_place_and_its_bytes_while_the_run_continues()
    {
        await using var node = await StartAsync();
        var runs = node.Services.GetRequiredService<ISplitRuns>();
        var good = new string('x', 99) + "\n";
        using var response = await UploadAsync(node, "", $"{good}{good}bad\n");
        await Eventually.HoldsAsync(async () =>
            await runs.GetAsync("app/map", "a", Ct) is { Failures.Count: > 0 }
        );

        var run = JsonElement.Parse(await node.Client.GetStringAsync(Run, Ct));
        using var other = await node.Client.GetAsync($"{Run}/parts/1", Ct);
        using var result = await node.Client.GetAsync($"{Run}/result", Ct);

        var failure = Assert.Single(run.GetProperty("failures").EnumerateArray());
        Assert.Equal(HttpStatusCode.NotFound, other.StatusCode);
        Assert.Equal(HttpStatusCode.Conflict, result.StatusCode);
        Assert.Contains("Unreadable.", failure.GetProperty("error").GetString());
        Assert.Equal(2, failure.GetProperty("part").GetInt32());
        Assert.Equal(1, failure.GetProperty("attempts").GetInt32());
        Assert.Equal(200, failure.GetProperty("offset").GetInt32());
        Assert.Equal("bad\n", await node.Client.GetStringAsync($"{Run}/parts/2", Ct));
    }

    [Fact]
    public async Task An_unknown_value_of_wait_is_refused()
    {
        await using var node = await StartAsync();

        using var response = await UploadAsync(node, "&wait=results", "one\n");

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
    }

    private static Task<WebNode> StartAsync(
        string? output = null,
        ManagementRole role = ManagementRole.Operate
    ) =>
        WebNode.StartAsync(
            waverless =>
                waverless
                    .AddFunction(
                        "app/map",
                        (string part) =>
                            part == "bad\n" ? throw new FormatException("Unreadable.") : part,
                        f =>
                            f.Post()
                                .SplitsInput(size: 100)
                                .Retry(2, TimeSpan.FromMinutes(30), TimeSpan.FromMinutes(30))
                    )
                    .AddFunction(
                        "app/reduce",
                        (string share) => share.Trim(),
                        f => f.GathersFrom("map", shares: 4, output: output)
                    ),
            http => http.LoopbackRole = role
        );

    private static async Task<HttpResponseMessage> UploadAsync(
        WebNode node,
        string query,
        string text
    )
    {
        using var input = new StringContent(text);
        var response = await node.Client.PostAsync($"/app/map?run=a{query}", input, Ct);
        return response;
    }
}
