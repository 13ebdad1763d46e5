using System.Net;
using System.Net.Http.Json;
using Microsoft.Extensions.DependencyInjection;
using ModelContextProtocol;
using ModelContextProtocol.Protocol;
using Waverless.Connectors.Support;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Mcp;
using Waverless.Runtime;
using Waverless.Tools;
using Waverless.Workflows;

namespace Waverless.Connectors.Mcp;

public sealed class ProtocolTests
{
    private const string Session = "Mcp-Session-Id";

    private readonly TaskCompletionSource<CancellationToken> _started = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource _gate = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    [Theory]
    [InlineData("a_call")]
    [InlineData("a_job")]
    public async Task Work_survives_a_lost_connection_and_the_cancellations_of_other_calls(
        string tool
    )
    {
        await using var host = await WebHost.StartAsync(Add);
        using var ann = await OpenAsync(host.Url, "ann@acme");
        using var second = await OpenAsync(host.Url, "ann@acme");
        using var bob = await OpenAsync(host.Url, "bob@acme", ann);
        using var lost = await OpenAsync(host.Url, "ann@acme", ann);
        var call = CallAsync(lost, tool);
        var token = await _started.Task;

        lost.CancelPendingRequests();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        await CancelAsync(second, 1);
        await CancelAsync(bob, 1);
        foreach (var other in new object?[] { "1", 2, 1.5, true, null })
        {
            await CancelAsync(ann, other);
        }

        Assert.False(token.IsCancellationRequested);
        Assert.DoesNotContain((await host.Get<IJobs>().ListAsync()).Jobs, job => job.IsCancelling);
        await CancelAsync(ann, 1);
        await Eventually.HoldsAsync(() => Task.FromResult(token.IsCancellationRequested));
    }

    [Theory]
    [InlineData("a_call")]
    [InlineData("a_job")]
    public async Task Only_its_tenant_cancels_a_call_which_then_ends_without_a_response(string tool)
    {
        await using var host = await WebHost.StartAsync(waverless =>
            Add(waverless.UseTenants(tenants => tenants.FromClaim("tid")))
        );
        using var ann = await OpenAsync(host.Url, "ann@acme");
        using var namesake = await OpenAsync(host.Url, "ann@globex", ann);
        var call = CallAsync(ann, tool);
        var token = await _started.Task;

        await CancelAsync(namesake, 1);
        Assert.False(token.IsCancellationRequested);
        await CancelAsync(ann, 1);

        Assert.Empty(await call);
        await Eventually.HoldsAsync(() => Task.FromResult(token.IsCancellationRequested));
    }

    [FullRunFact]
    public async Task A_host_keeps_100_disconnected_calls_cancellable()
    {
        var ended = 0;
        await using var host = await WebHost.StartAsync(waverless =>
        {
            Add(waverless);
            waverless.Services.AddMcpServer(server =>
                server.Filters.Request.CallToolFilters.Add(next =>
                    async (request, ct) =>
                    {
                        try
                        {
                            return await next(request, ct);
                        }
                        finally
                        {
                            Interlocked.Increment(ref ended);
                        }
                    }
                )
            );
        });
        using var ann = await OpenAsync(host.Url, "ann@acme");
        var ids = Enumerable.Range(1, 101).ToList();
        var calls = Task.WhenAll(ids.Select(id => CallAsync(ann, "a_flow", id)));
        await Eventually.HoldsAsync(async () => await CountOpenAsync() == 101);

        ann.CancelPendingRequests();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => calls);
        await Eventually.HoldsAsync(() => Task.FromResult(ended == 1));
        await Task.WhenAll(ids.Select(id => CancelAsync(ann, id)));

        await Eventually.HoldsAsync(async () => ended == 101 && await CountOpenAsync() == 1);

        async Task<int> CountOpenAsync() =>
            (await host.Get<IWorkflows>().ListAsync(new() { Limit = 200 })).Workflows.Count(one =>
                !one.HasEnded
            );
    }

    [Fact]
    public async Task An_unknown_cursor_is_refused()
    {
        await using var host = await WebHost.StartAsync(Add);
        await using var client = await WebHost.ConnectAsync(host.Url);

        var refusal = await Assert.ThrowsAsync<McpProtocolException>(async () =>
            await client.ListToolsAsync(new ListToolsRequestParams { Cursor = "2" })
        );

        Assert.Equal(McpErrorCode.InvalidParams, refusal.ErrorCode);
    }

    [Fact]
    public void The_packages_of_the_SDK_must_have_the_same_minor_version()
    {
        SdkCheck.Verify(new("Core, Version=2.3.1.0"), new("Tasks, Version=2.3.0.0"));

        var refusal = Assert.Throws<InvalidOperationException>(() =>
            SdkCheck.Verify(new("Core, Version=2.4.0.0"), new("Tasks, Version=2.3.0.0"))
        );

        Assert.Contains("Tasks 2.3.0 with Core 2.4.0", refusal.Message);
    }

    [Fact]
    public async Task A_closed_connection_cancels_a_call_of_the_newest_protocol()
    {
        await using var host = await WebHost.StartAsync(Add);
        await using var client = await WebHost.ConnectAsync(host.Url);
        using var cancel = new CancellationTokenSource();
        var call = client.CallToolAsync(Calls.Of("a_job"), cancel.Token).AsTask();
        var token = await _started.Task;

        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        await Eventually.HoldsAsync(() => Task.FromResult(token.IsCancellationRequested));
    }

    [Fact]
    public async Task The_client_of_the_SDK_calls_tools_in_each_earlier_version()
    {
        await using var host = await WebHost.StartAsync(Add);
        _gate.SetResult();

        foreach (var version in new[] { "2024-11-05", "2025-03-26", "2025-06-18", "2025-11-25" })
        {
            await using var client = await WebHost.ConnectAsync(host.Url, version: version);
            Assert.Equal("done", (await client.RunAsync("a_job")).Text());
        }
    }

    [Fact]
    public async Task Only_pages_of_allowed_origins_reach_the_tools()
    {
        await using var host = await WebHost.StartAsync(waverless =>
        {
            Add(waverless);
            waverless.Services.AddCors(cors =>
                cors.AddDefaultPolicy(policy => policy.WithOrigins("https://shop.test"))
            );
        });

        Assert.Equal(HttpStatusCode.OK, await SendAsync("https://shop.test"));
        Assert.Equal(HttpStatusCode.OK, await SendAsync("http://localhost:6274"));
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync("https://other.test"));
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync("null"));
        Assert.Empty(await host.ReadProblemsAsync());

        async Task<HttpStatusCode> SendAsync(string origin)
        {
            using var page = await OpenAsync(host.Url, "ann@acme");
            page.DefaultRequestHeaders.Add("Origin", origin);
            using var response = await page.PostAsJsonAsync(
                "/mcp",
                new
                {
                    jsonrpc = "2.0",
                    id = 1,
                    method = "tools/list",
                }
            );
            return response.StatusCode;
        }
    }

    [FullRunTheory]
    [InlineData(false, "The job was cancelled after repeated failures.", JobState.Cancelled)]
    [InlineData(true, "done", JobState.Succeeded)]
    [ExpectsLog(Faults.Functions)]
    public async Task A_client_waits_for_all_attempts_only_if_the_job_declares_them(
        bool isDeclared,
        string text,
        JobState state
    )
    {
        var attempts = 0;
        await using var host = await WebHost.StartAsync(waverless =>
            Add(
                waverless.AddFunction(
                    "a/fails",
                    () => isDeclared && ++attempts > 5 ? "done" : throw new IOException(),
                    f =>
                        (isDeclared ? f.Retry(6, TimeSpan.FromMilliseconds(50)) : f).AsTool(
                            new() { Task = ToolTask.Optional }
                        )
                )
            )
        );
        await using var client = await WebHost.ConnectAsync(host.Url);

        Assert.StartsWith(text, (await client.RunAsync("a_fails")).Text());
        Assert.Equal(state, Assert.Single((await host.Get<IJobs>().ListAsync()).Jobs).State);
    }

    [Fact]
    public async Task Tools_without_an_endpoint_show_in_health()
    {
        await using var host = await WebHost.StartAsync(Add, mapsTools: false);

        Assert.Contains("Call MapMcp()", await host.ReadProblemsAsync());
    }

    [DeepRunFact]
    public async Task The_npm_client_receives_progress_and_cancels_a_job_and_a_workflow()
    {
        await using var host = await WebHost.StartAsync(Add);

        await NpmClient.RunAsync(
            """
            for (const name of ['a_job', 'a_flow']) {
              const client = await connect(urls[0]), abort = new AbortController();
              const { transport } = client, send = transport.send.bind(transport);
              let sent;
              transport.send = (...values) => sent = send(...values);
              const options = { signal: abort.signal, onprogress: () => abort.abort() };
              await assert.rejects(client.callTool({ name }, undefined, options));
              assert(abort.signal.aborted);
              await sent;
            }
            """,
            host.Url
        );

        await Eventually.HoldsAsync(async () =>
            (await host.Get<IJobs>().ListAsync()).Jobs is [{ State: JobState.Cancelled }]
            && (await host.Get<IWorkflows>().ListAsync()).Workflows
                is [{ State: WorkflowState.Cancelled }]
        );
    }

    [DeepRunFact]
    [Alone]
    public async Task A_notification_to_another_host_cancels_a_call()
    {
        Assert.SkipWhen(
            PostgresServer.MissingReason is not null,
            PostgresServer.MissingReason ?? ""
        );
        using var database = PostgresServer.Start();
        await using var first = await WebHost.StartAsync(waverless =>
            Add(waverless.UsePostgres(database.ConnectionString))
        );
        await using var second = await WebHost.StartAsync(waverless =>
            Add(waverless.UsePostgres(database.ConnectionString))
        );
        using var one = await OpenAsync(first.Url, "ann@acme");
        using var other = await OpenAsync(second.Url, "ann@acme", one);
        var call = CallAsync(one, "a_job");
        var token = await _started.Task;

        await CancelAsync(other, 1);

        await Eventually.HoldsAsync(() => Task.FromResult(token.IsCancellationRequested));
        Assert.Empty(await call);
    }

    private static async Task<HttpClient> OpenAsync(
        Uri url,
        string user,
        HttpClient? sessionOf = null
    )
    {
        var client = new HttpClient { BaseAddress = url };
        var headers = client.DefaultRequestHeaders;
        headers.Add("Accept", "application/json, text/event-stream");
        headers.Add("X-User", user);
        var hello = new
        {
            protocolVersion = "2025-11-25",
            capabilities = new { },
            clientInfo = new { name = "test", version = "1" },
        };
        using var response = await client.PostAsJsonAsync(
            "/mcp",
            new
            {
                jsonrpc = "2.0",
                id = 0,
                method = "initialize",
                @params = hello,
            }
        );
        Assert.Equal(["no"], response.Headers.GetValues("X-Accel-Buffering"));
        headers.Add("MCP-Protocol-Version", hello.protocolVersion);
        headers.Add(
            Session,
            sessionOf?.DefaultRequestHeaders.GetValues(Session)
                ?? response.Headers.GetValues(Session)
        );
        return client;
    }

    private static async Task<string> CallAsync(HttpClient client, string name, int id = 1)
    {
        using var response = await client.PostAsJsonAsync(
            "/mcp",
            new
            {
                jsonrpc = "2.0",
                id,
                method = "tools/call",
                @params = new { name },
            }
        );
        return await response.Content.ReadAsStringAsync();
    }

    private static async Task CancelAsync(HttpClient client, object? requestId)
    {
        using var response = await client.PostAsJsonAsync(
            "/mcp",
            new
            {
                jsonrpc = "2.0",
                method = "notifications/cancelled",
                @params = new { requestId },
            }
        );
        Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
    }

    private void Add(IWaverlessBuilder waverless) =>
        waverless
            .AddFunction("a/call", WorkAsync, f => f.AsTool(new()).Timeout(TimeSpan.FromMinutes(5)))
            .AddFunction(
                "a/job",
                WorkAsync,
                f => f.AsTool(new() { Task = ToolTask.Optional }).Timeout(TimeSpan.FromMinutes(5))
            )
            .AddWorkflow<object?>(
                "a/flow",
                (flow, _) => flow.Sleep(TimeSpan.FromDays(1)),
                f => f.AsTool(new())
            )
            .Services.AddMcpServer()
            .WithWaverlessTools();

    private async Task<string> WorkAsync(FunctionContext context)
    {
        context.ReportProgress(0.5);
        _started.TrySetResult(context.CancellationToken);
        await _gate.Task.WaitAsync(context.CancellationToken);
        return "done";
    }
}
