using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Testing.Guests;

/// <summary>Runs tests/guests/conformance.</summary>
public sealed class ImportModuleTests : GuestContract
{
    private const int FunctionCount = 43;
    private const int FailIndex = 2;

    private static readonly byte[] Module = File.ReadAllBytes(
        Path.Combine(GuestNode.Folder, "conformance", "app.wasm")
    );

    [FullRunFact]
    public Task A_job_appends_output() => AssertJobOutputAsync();

    protected override Task<GuestNode> StartAsync(string settings = "") =>
        GuestNode.StartAsync(Module, _ => "config: {rate: '19'}\n" + settings);

    [Fact]
    [ExpectsLog(LogId.FunctionOutput)]
    public async Task Limits_and_invalid_heads_are_errors_and_leave_nothing_behind()
    {
        await using var node = await StartAsync();

        foreach (var function in new[] { "limits", "heads", "locks", "facts" })
        {
            Assert.Null((await node.TryAsync(function)).Error);
        }

        Assert.Matches("Warning: .*stock is low", node.Logged);
    }

    [Theory]
    [InlineData("ignore_write", "kv_set: ")]
    [InlineData("ignore_read", "kv_get: ")]
    public async Task An_ignored_error_fails_the_transaction(string function, string cause)
    {
        await using var node = await StartAsync();

        var result = await node.TryAsync(function);

        Assert.Equal(InvocationStatus.PermissionDenied, result.Status);
        Assert.Contains(cause, result.Error);
        Assert.Null(await node.Store.GetTextAsync("k_a"));
    }

    [Fact]
    public async Task A_reported_failure_has_its_status_and_discards_all_work()
    {
        await using var node = await StartAsync();
        foreach (
            var (reported, expected) in new[]
            {
                (InvocationStatus.BadPayload, InvocationStatus.BadPayload),
                (InvocationStatus.NotFound, InvocationStatus.NotFound),
                (InvocationStatus.Throttled, InvocationStatus.Throttled),
                (InvocationStatus.Unavailable, InvocationStatus.Failed),
                (InvocationStatus.Completed, InvocationStatus.Failed),
            }
        )
        {
            var result = await node.TryAsync("give_up", BitConverter.GetBytes(-(int)reported));
            Assert.Equal(expected, result.Status);
            Assert.Contains("out of tea", result.Error);
        }

        await node.Host.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.Empty(node.Host.Invocations);
        Assert.Empty(node.Host.Messages);
        Assert.Null(await node.Store.GetTextAsync("k_a"));
    }

    [Fact]
    public async Task A_bad_pointer_traps_before_the_call_has_an_effect()
    {
        await using var node = await StartAsync("commit: immediate");

        var result = await node.TryAsync("bad_pointer");

        Assert.Equal(InvocationStatus.Trapped, result.Status);
        Assert.Contains("job_enqueue: id refers to 64 bytes", result.Error);
        Assert.Empty(node.Host.Messages);
    }

    [Fact]
    public async Task A_full_quota_or_disk_is_an_error_code()
    {
        await using var node = await StartAsync("commit: immediate\nquota: {keys: 1}");

        Assert.Equal(-(int)InvocationStatus.QuotaExceeded, await CodeAsync(node, "refused"));
        node.Host.Faults.IsDiskFull = true;
        Assert.Equal(-(int)InvocationStatus.StorageFull, await CodeAsync(node, "refused"));
    }

    [Fact]
    public async Task A_conflict_runs_the_guest_again_without_repeating_its_call()
    {
        await using var node = await StartAsync();

        await node.Host.Invoke("guest/conflict");

        Assert.Equal("new", await node.Store.GetTextAsync("k_a"));
        Assert.Single(node.Host.Invocations.Of("net/disturb"));
    }

    [Fact]
    [ExpectsLog(LogId.FunctionOutput)]
    public async Task The_original_interface_joins_the_transaction()
    {
        await using var node = await StartAsync();

        Assert.Equal(InvocationStatus.Trapped, (await node.TryAsync("mixed", [1])).Status);
        Assert.Null(await node.Store.GetTextAsync("k_a"));
        Assert.Equal("env", (await node.TryAsync("mixed")).Text);
        Assert.Equal("env", await node.Store.GetTextAsync("k_a"));
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public async Task A_batch_function_that_skips_events_fails()
    {
        await using var node = await StartAsync();
        await node.Store.CommitAsync(new KvBatch().Enqueue("skip", []));

        var failure = await Assert.ThrowsAsync<FailedEventsException>(() =>
            node.Host.AdvanceAsync(TimeSpan.FromSeconds(1))
        );

        Assert.Contains("event_next", failure.Message);
    }

    [FullRunTheory]
    [InlineData(1_500_000_000, InvocationStatus.Completed)]
    [InlineData(long.MaxValue, InvocationStatus.TimedOut)]
    public async Task A_sleep_lasts_at_most_until_the_deadline(
        long nanoseconds,
        InvocationStatus expected
    )
    {
        await using var node = await StartAsync();

        var nap = node.TryAsync("nap", BitConverter.GetBytes(nanoseconds));
        while (!nap.IsCompleted)
        {
            await node.Host.AdvanceAsync(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(expected, (await nap).Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_guest_sees_its_request_and_user(bool isQueued)
    {
        const string Trace = "00-0123456789abcdef0123456789abcdef-";
        await using var node = await StartAsync();
        using var client = new HttpClient { BaseAddress = node.Url };
        client.DefaultRequestHeaders.Add("traceparent", Trace + "0123456789abcdef-01");
        client.DefaultRequestHeaders.Add("Prefer", isQueued ? "respond-async" : "nothing");
        using var tags = new ByteArrayContent([48, 49, 50, 51, 52, 46, 53, 37]);
        using var tea = new StringContent("tea");

        using var described = await client.PostAsync("/guest/describe/a/b?c=d", tags);
        using var sized = await client.PostAsync("/guest/sized", tea);
        await node.Host.RunUntilIdleAsync();

        var fields = Assert.Single(node.ResponsesOf("guest/describe"));
        Assert.StartsWith("POST|/guest/describe/a/b|/a/b|c=d|ann|" + Trace, fields);
        Assert.Matches("(?s)name.{8}ann.*Prefer", fields);
        Assert.Equal(["tea"], node.ResponsesOf("guest/sized"));
    }

    [Fact]
    public async Task The_test_host_passes_a_path_and_a_query_beside_the_payload()
    {
        await using var node = await StartAsync();
        byte[] tags = [48, 49, 50, 51];

        var described = await node.Host.Invoke("guest/describe/a/b?c=d/e", tags);

        Assert.StartsWith("POST|/guest/describe/a/b|/a/b|c=d/e", described.Text);
        Assert.Equal("tea", (await node.Host.Invoke("guest/sized?a=1", "tea")).Text);
        await Assert.ThrowsAsync<FormatException>(() => node.Host.Invoke("net/count/a"));
    }

    [Fact]
    public async Task Outbound_requests_stream_their_bodies_and_have_typed_errors()
    {
        await using var other = await StartAsync();
        await using var node = await GuestNode.StartAsync(
            Module,
            own => $"http_out: ['{own.Url.Authority}']",
            web =>
            {
                web.MapPut("/abort", (HttpContext http) => http.Abort());
                web.MapPut("/moved", () => Results.Redirect("/check", preserveMethod: true));
                web.MapPut(
                    "/check",
                    (HttpRequest request) =>
                        Results.StatusCode(
                            request.Headers["a"] == "b" && request.ContentLength == 3 ? 202 : 400
                        )
                );
            }
        );

        await node.Host.Invoke("guest/fetch", $"{node.Url}guest/echo");

        Assert.Equal(202, await CodeAsync(node, "probe", $"{node.Url}moved"));
        Assert.Equal(-105, await CodeAsync(node, "probe", $"{node.Url}abort"));
        Assert.Equal(
            -(int)InvocationStatus.PermissionDenied,
            await CodeAsync(node, "probe", $"{other.Url}")
        );
    }

    [FullRunTheory]
    [InlineData("atomic")]
    [InlineData("immediate")]
    [ExpectsLog(LogId.FunctionOutput, LogId.WorkflowFailed, LogId.WorkflowStuck)]
    public async Task Random_arguments_give_a_result_an_error_code_or_a_trap_for_a_bad_range(
        string commit
    )
    {
        await using var node = await StartAsync($"commit: {commit}");
        for (var seed = 0; seed < FunctionCount * DeepRun.Choose(quick: 8, full: 100); seed++)
        {
            var function = seed % FunctionCount;
            var result = await node.TryAsync(
                "random",
                [.. BitConverter.GetBytes(function), .. BitConverter.GetBytes(seed)]
            );

            Assert.True(
                function == FailIndex
                    ? !result.IsCompleted
                    : result.Error?.Contains("expected a range within", StringComparison.Ordinal)
                        ?? true,
                $"Function {function}, seed {seed}: {result.Status}: {result.Error}"
            );
        }
    }

    private static async Task<int> CodeAsync(GuestNode node, string function, string input = "") =>
        BitConverter.ToInt32(
            (await node.Host.Invoke($"guest/{function}", Encoding.UTF8.GetBytes(input))).Body.Span
        );
}
