using System.Net;
using Microsoft.Extensions.Time.Testing;
using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Direct;

/// <summary>
/// Processes that crash, hang, send wrong data or are replaced while they handle requests.
/// </summary>
public sealed class DirectFailureTests
{
    [FullRunFact]
    [ExpectsLog(LogId.ProcessEnded)]
    public async Task A_crashed_process_aborts_its_open_responses_and_is_restarted()
    {
        await using var node = await DirectNode.StartAsync();
        await DirectNode.DeployAsync(node, "tested");

        using var before = await node.Client.PostAsync("/tested/die", null);
        await before.ProblemAsync(500, "trapped");

        using var half = await UntilRespondingAsync(node, "/tested/die?after=5");
        await using var body = await half.Content.ReadAsStreamAsync();
        await body.ReadExactlyAsync(new byte[5]);

        // This request may fail, because the process is ending.
        (await node.Client.PostAsync("/tested/next", null)).Dispose();
        await Assert.ThrowsAnyAsync<IOException>(() => body.CopyToAsync(Stream.Null));

        using var after = await UntilRespondingAsync(node, "/tested/version");
        Assert.Equal("1", await after.Content.ReadAsStringAsync());
    }

    [FullRunFact]
    public async Task A_process_that_accepts_no_connections_causes_a_503()
    {
        await using var node = await DirectNode.StartAsync();
        var package = DirectNode.Package("http://127.0.0.1:1");
        await DirectNode.DeployAsync(node.Client, "tested", package);

        using var response = await node.Client.GetAsync("/tested/version");

        var problem = await response.ProblemAsync(503, "unavailable");
        Assert.Contains("does not accept connections", problem.Detail(), StringComparison.Ordinal);
    }

    [FullRunTheory]
    [InlineData("http://0.0.0.0:1")]
    [InlineData("https://127.0.0.1:1")]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task A_process_whose_endpoint_is_not_loopback_http_is_rejected_at_deployment(
        string http
    )
    {
        await using var node = await DirectNode.StartAsync();
        using var form = Zip.Form(("tested", DirectNode.Package(http)));

        using var response = await node.Client.PostAsync("/appmgmt/upload_app", form);

        var detail = (await response.ProblemAsync(422, "start_failed")).Detail();
        Assert.Contains(
            $"The endpoint of the process is '{http}'",
            detail,
            StringComparison.Ordinal
        );
        Assert.Contains("expected 'http://127.0.0.1:PORT'", detail, StringComparison.Ordinal);
    }

    [FullRunFact]
    public async Task The_timeout_applies_only_until_the_response_starts()
    {
        var time = new FakeTimeProvider();
        await using var node = await DirectNode.StartAsync(time);
        await DirectNode.DeployAsync(node.Client, "tested", DirectNode.Package("unix"));
        using var response = await DirectNode.OpenAsync(node, "/tested/events");
        using var events = new StreamReader(await response.Content.ReadAsStreamAsync());

        var late = node.Client.GetAsync("/tested/late");
        while (!late.IsCompleted)
        {
            time.Advance(TimeSpan.FromMinutes(1));
            await Task.Delay(10);
        }

        (await node.Client.PostAsync("/tested/next", null)).EnsureSuccessStatusCode();

        await (await late).ProblemAsync(504, "timed_out");
        Assert.Equal("data: 1", await events.ReadLineAsync());
    }

    [FullRunFact]
    public async Task A_call_above_the_concurrency_limit_gets_429_while_a_response_is_streaming()
    {
        const string Manifest = """
            fns:
              next: {http.post: {call: direct}}
              events: {http.get: {call: direct}, limits: {concurrency: 1, queue: 0}}
            """;
        await using var node = await DirectNode.StartAsync();
        var package = DirectNode.Package(manifest: Manifest);
        await DirectNode.DeployAsync(node.Client, "tested", package);
        using var first = await DirectNode.OpenAsync(node, "/tested/events");

        using var second = await node.Client.GetAsync("/tested/events");

        await second.ProblemAsync(429, "queue_full");
    }

    [FullRunFact]
    public async Task A_response_that_is_idle_for_too_long_is_aborted()
    {
        const string Manifest = """
            fns:
              events: {http.get: {call: direct}, limits: {timeout: 3s}}
            """;
        await using var node = await DirectNode.StartAsync(http: options =>
            options.DirectSilenceMax = TimeSpan.FromSeconds(1)
        );
        var package = DirectNode.Package(manifest: Manifest);
        await DirectNode.DeployAsync(node.Client, "tested", package);
        HttpResponseMessage response;
        while (!(response = await UntilRespondingAsync(node, "/tested/events")).IsSuccessStatusCode)
        {
            // The process was not ready in time.
            response.Dispose();
        }

        using var cut = response;
        await using var events = await cut.Content.ReadAsStreamAsync();

        await Assert.ThrowsAnyAsync<IOException>(() => events.CopyToAsync(Stream.Null));
    }

    [Fact]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task A_direct_function_that_writes_without_immediate_commit_is_rejected_at_deployment()
    {
        const string Manifest = """
            fns:
              store: {http.get: {call: direct}, rpc: , kvs: {"item_{}": [get, set]}}
            """;
        await using var node = await DirectNode.StartAsync();
        using var form = Zip.Form(("tested", DirectNode.Package(manifest: Manifest)));

        using var response = await node.Client.PostAsync("/appmgmt/upload_app", form);

        var text = await response.Content.ReadAsStringAsync();
        Assert.Equal(HttpStatusCode.UnprocessableEntity, response.StatusCode);
        Assert.Contains("Use 'commit: immediate'", text, StringComparison.Ordinal);
    }

    private static async Task<HttpResponseMessage> UntilRespondingAsync(
        WebNode node,
        string path
    ) =>
        await Eventually.FindAsync(async () =>
        {
            var response = await node.Client.GetAsync(
                path,
                HttpCompletionOption.ResponseHeadersRead
            );
            if (response.StatusCode < HttpStatusCode.InternalServerError)
            {
                return response;
            }

            // The process may still be ending, and is not restarted immediately.
            response.Dispose();
            return null;
        });
}
