using System.Text;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Invocations.Idempotency;

/// <summary>Calls with an idempotency key.</summary>
public sealed class IdempotentCallTests
{
    private readonly Sim _sim = new();
    private int _runs;

    [Fact]
    public void A_repeated_call_returns_the_first_response_without_running()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var first = await CallAsync(node, "app/add", "a", "k");
            var second = await CallAsync(node, "app/add", "a", "k");
            var third = await CallAsync(node, "app/add", "a", "other key");

            Assert.Equal("run 1 of a", first.Text);
            Assert.Equal("run 1 of a", second.Text);
            Assert.Equal("text/x-run", second.ContentType);
            Assert.Equal("run 2 of a", third.Text);
            Assert.Equal("2", await node.Store("app").GetTextAsync("total"));
        });
    }

    [Fact]
    public void The_response_of_a_function_without_writes_is_also_stored()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var first = await CallAsync(node, "app/pure", "a", "k");
            var second = await CallAsync(node, "app/pure", "a", "k");

            Assert.Equal("run 1", first.Text);
            Assert.Equal("run 1", second.Text);
        });
    }

    [Fact]
    public void Another_payload_with_the_same_key_is_rejected()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await CallAsync(node, "app/add", "a", "k");
            var other = await CallAsync(node, "app/add", "b", "k");
            var held = CallAsync(node, "app/slow", "a", "k");
            await _sim.UntilAsync(() => _runs == 2);
            var meanwhile = await CallAsync(node, "app/slow", "b", "k");
            await held;

            Assert.Equal(InvocationStatus.IdempotencyKeyReused, other.Status);
            Assert.Equal(InvocationStatus.IdempotencyKeyReused, meanwhile.Status);
            Assert.Contains("'app/add'", other.Error, StringComparison.Ordinal);
            Assert.Equal(2, _runs);
        });
    }

    [Fact]
    public void An_idempotency_key_is_scoped_to_the_principal_trigger_and_function()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await CallAsync(node, "app/add", "a", "k");
            await CallAsync(node, "app/pure", "a", "k");
            await CallAsync(node, "app/add", "a", "k", principal: "anna");
            await CallAsync(node, "app/add", "a", "k", principal: "otto");
            await CallAsync(node, "app/add", "a", "k", principal: "anna");
            await node.Node.Invoker.InvokeAsync(
                new InvocationRequest("app/add", Payload.FromText("a"))
                {
                    IdempotencyKey = "k",
                    Trigger = TriggerKind.Http,
                }
            );

            Assert.Equal(5, _runs);
        });
    }

    [Fact]
    public void Concurrent_duplicates_wait_for_the_first_call_and_get_its_response()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var calls = Enumerable.Range(0, 20).Select(_ => CallAsync(node, "app/slow", "a", "k"));
            var responses = await Task.WhenAll(calls);

            Assert.Equal(1, _runs);
            Assert.All(responses, response => Assert.Equal("slow run 1", response.Text));
        });
    }

    [Fact]
    public void A_duplicate_that_times_out_while_waiting_returns_IdempotencyKeyBusy()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var first = CallAsync(node, "app/slow", "a", "k");
            await _sim.UntilAsync(() => _runs == 1);
            var timeout = TimeSpan.FromMilliseconds(100);
            var second = await CallAsync(node, "app/slow", "a", "k", timeout: timeout);

            Assert.Equal(InvocationStatus.IdempotencyKeyBusy, second.Status);
            Assert.True((await first).IsCompleted);
            Assert.Equal(1, _runs);
        });
    }

    [Fact]
    public void A_waiting_duplicate_can_be_cancelled_without_affecting_the_first_call()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var first = CallAsync(node, "app/slow", "a", "k");
            await _sim.UntilAsync(() => _runs == 1);
            using var gone = new CancellationTokenSource(TimeSpan.FromMilliseconds(100), _sim.Time);
            var second = CallAsync(node, "app/slow", "a", "k", ct: gone.Token);

            Assert.Equal(InvocationStatus.Cancelled, (await second).Status);
            Assert.True((await first).IsCompleted);
        });
    }

    [Fact]
    public void A_failure_is_not_stored_and_the_next_call_runs()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var first = await CallAsync(node, "app/fails_once", "a", "k");
            var second = await CallAsync(node, "app/fails_once", "a", "k");
            var third = await CallAsync(node, "app/fails_once", "a", "k");

            Assert.Equal(InvocationStatus.Failed, first.Status);
            Assert.Equal("run 2", second.Text);
            Assert.Equal("run 2", third.Text);
        });
    }

    [Fact]
    public void A_waiting_duplicate_runs_when_the_first_fails()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var first = CallAsync(node, "app/fails_once", "a", "k");
            var second = CallAsync(node, "app/fails_once", "a", "k");

            var statuses = (await Task.WhenAll(first, second)).Select(result => result.Status);
            Assert.Equal([InvocationStatus.Completed, InvocationStatus.Failed], statuses.Order());
            Assert.Equal(2, _runs);
        });
    }

    [Fact]
    public void A_function_with_immediate_commits_rejects_an_idempotency_key()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var result = await CallAsync(node, "app/immediate", "a", "k");

            Assert.Equal(InvocationStatus.IdempotencyKeyRefused, result.Status);
            Assert.Contains("commit: atomic", result.Error, StringComparison.Ordinal);
            Assert.Equal(0, _runs);
        });
    }

    [Theory]
    [InlineData(0)]
    [InlineData(256)]
    public void A_key_of_an_illegal_length_is_rejected(int length)
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var result = await CallAsync(node, "app/add", "a", new string('k', length));

            Assert.Equal(InvocationStatus.IdempotencyKeyRefused, result.Status);
            Assert.Contains($"{length} bytes", result.Error, StringComparison.Ordinal);
        });
    }

    [Fact]
    public void After_the_retention_the_call_runs_again()
    {
        _sim.Settings = _sim.Settings with { IdempotencyRetention = TimeSpan.FromSeconds(10) };
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await CallAsync(node, "app/add", "a", "k");
            await _sim.DelayAsync(9_000);
            await CallAsync(node, "app/add", "a", "k");
            Assert.Equal(1, _runs);
            await _sim.DelayAsync(2_000);
            await CallAsync(node, "app/add", "a", "k");
            Assert.Equal(2, _runs);
        });
    }

    [Fact]
    public void A_nested_call_with_an_idempotency_key_runs_once()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var first = await node.CallAsync("app/caller", "k");
            var second = await node.CallAsync("app/caller", "k");

            Assert.Equal("run 1 of same", first.Text);
            Assert.Equal("run 1 of same", second.Text);
            Assert.Equal("1", await node.Store("app").GetTextAsync("total"));
        });
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void After_a_crash_only_an_uncommitted_call_runs_again(bool committed)
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            static bool Hits(PartitionId _, Commit commit) => commit.SystemCount > 0;
            node.Engine.CrashAfter = committed ? Hits : null;
            node.Engine.CrashBefore = committed ? null : Hits;
            _ = CallAsync(node, "app/add", "a", "k");
            await _sim.UntilAsync(() => node.IsDead);

            node = await _sim.BootAsync();
            var again = await CallAsync(node, "app/add", "a", "k");
            Assert.Equal(committed ? "run 1 of a" : "run 2 of a", again.Text);
            Assert.Equal("1", await node.Store("app").GetTextAsync("total"));
        });
    }

    [Fact]
    public void A_repeated_batch_with_a_key_takes_effect_once_and_returns_the_same_result()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var store = node.Store("app");
            var batch = new KvBatch { IdempotencyKey = "k" }
                .RequireAbsent("free_1")
                .Set("free_1", "x"u8)
                .Enqueue("take", "m"u8);
            var first = await store.CommitAsync(batch);
            var again = await store.CommitAsync(batch);
            await _sim.UntilAsync(() => _runs > 0);
            var other = await store.CommitAsync(
                new KvBatch { IdempotencyKey = "k" }.Set("free_2", "x"u8)
            );
            await _sim.DelayAsync(500);

            Assert.True(first.IsCommitted);
            Assert.Equal(first, again);
            Assert.Equal(1, _runs);
            Assert.Equal(CommitRejection.IdempotencyKeyReused, other.Rejection);
            Assert.Null(await store.GetTextAsync("free_2"));
        });
    }

    [Fact]
    public void A_batch_whose_condition_failed_can_be_retried_with_the_same_key()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var store = node.Store("app");
            var batch = new KvBatch { IdempotencyKey = "k" }
                .RequireAbsent("a")
                .RequirePresent("b")
                .Set("c", "x"u8);
            var failed = await store.CommitAsync(batch);
            await store.SetTextAsync("b", "x");
            var done = await store.CommitAsync(batch);

            Assert.Equal(1, failed.FailedCondition);
            Assert.True(done.IsCommitted);
        });
    }

    [Fact]
    public void Concurrent_batches_with_the_same_key_take_effect_once()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            node.Engine.Delay = () => _sim.Random.Next(1, 20);
            var commits = Enumerable
                .Range(0, 20)
                .Select(_ =>
                    node.Store("app")
                        .CommitAsync(
                            new KvBatch { IdempotencyKey = "k" }
                                .RequireAbsent("free_1")
                                .Set("free_1", "x"u8)
                        )
                        .AsTask()
                );
            var results = await Task.WhenAll(commits);

            Assert.All(results, result => Assert.True(result.IsCommitted, result.Reason));
            Assert.Single(results.Select(result => result.Revision).Distinct());
        });
    }

    [Fact]
    public void A_principal_is_accepted_up_to_the_maximum_length_and_no_longer()
    {
        AddApp();
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var longest = new string('p', IdempotencyLimits.PrincipalBytesMax - "host:".Length);
            var taken = await CallAsync(node, "app/pure", "x", "k", longest);
            Assert.True(taken.IsCompleted, taken.Error);
            var refused = await CallAsync(node, "app/pure", "x", "k", longest + "p");
            Assert.Equal(InvocationStatus.IdempotencyKeyRefused, refused.Status);
            Assert.Contains("1025 bytes", refused.Error, StringComparison.Ordinal);
        });
    }

    private static Task<InvocationResult> CallAsync(
        SimNode node,
        string function,
        string payload,
        string key,
        string? principal = null,
        TimeSpan? timeout = null,
        CancellationToken ct = default
    ) =>
        node
            .Node.Invoker.InvokeAsync(
                new InvocationRequest(function, Payload.FromText(payload))
                {
                    IdempotencyKey = key,
                    Principal = principal,
                    Timeout = timeout,
                },
                ct
            )
            .AsTask();

    private void AddApp() =>
        _sim.App("app")
            .Answers("add", f => f.Post().Rpc().Reads("total").Writes("total"), AddAsync)
            .Answers("pure", f => f.Post(), _ => new(Text($"run {++_runs}")))
            .Answers(
                "slow",
                f => f.Post(),
                async _ =>
                {
                    var run = ++_runs;
                    await _sim.DelayAsync(1_000);
                    return Text($"slow run {run}");
                }
            )
            .Answers(
                "fails_once",
                f => f.Post(),
                async _ =>
                {
                    var run = ++_runs;
                    await _sim.DelayAsync(100);
                    return run == 1
                        ? InvocationResult.Fail(InvocationStatus.Failed, "first")
                        : Text($"run {run}");
                }
            )
            .Answers(
                "immediate",
                f => f.Post().Commit(CommitMode.Immediate),
                _ => new(Text($"run {++_runs}"))
            )
            .Answers(
                "sized",
                f => f.Post(),
                call =>
                {
                    _runs++;
                    var length = int.Parse(
                        call.Text,
                        System.Globalization.CultureInfo.InvariantCulture
                    );
                    return new(InvocationResult.Completed(new byte[length]));
                }
            )
            .Answers(
                "caller",
                f => f.Post(),
                async call => await call.CallAsync("app/add", "same", once: call.Text)
            )
            .Function(
                "take",
                f => f.OnMessage(),
                _ =>
                {
                    _runs++;
                    return Task.CompletedTask;
                }
            );

    private async ValueTask<InvocationResult> AddAsync(ScriptCall call)
    {
        var run = ++_runs;
        var total = int.Parse(
            await call.GetAsync("total") ?? "0",
            System.Globalization.CultureInfo.InvariantCulture
        );
        await call.SetAsync("total", $"{total + 1}");
        return InvocationResult.Completed(
            Encoding.UTF8.GetBytes($"run {run} of {call.Text}"),
            "text/x-run"
        );
    }

    private static InvocationResult Text(string text) =>
        InvocationResult.Completed(Encoding.UTF8.GetBytes(text));
}
