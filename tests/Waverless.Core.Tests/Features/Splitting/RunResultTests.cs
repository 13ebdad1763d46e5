using System.Text;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Splitting;

/// <summary>The result of a run appears whole, only on success, and from one version.</summary>
public sealed class RunResultTests
{
    private readonly ClusterSim _sim = new() { Depots = true };
    private readonly List<string> _triggered = [];

    private ClusterSimNode First => _sim.Nodes[1];

    [FullRunFact]
    [ExpectsLog(Faults.Functions)]
    public void A_failed_rerun_changes_no_output_of_any_step_and_triggers_nothing() =>
        Run(
            Chain(shares: 4),
            async () =>
            {
                var first = await RunAsync(Lines("old"));
                var before = await ReadAllAsync("all_", "mid_");
                await _sim.DrainedAsync();
                Assert.Equal(first.Outputs, _triggered.Order(StringComparer.Ordinal));

                var second = await RunAsync(Lines("new") + "key7\tbad\n");
                await _sim.DrainedAsync();

                Assert.Equal((SplitRunState.Failed, "last"), (second.State, second.FailedFunction));
                Assert.Equal(8, before.Count);
                Assert.Equal(before, await ReadAllAsync("all_", "mid_"));
                Assert.Equal(4, _triggered.Count);
                Assert.Empty(await First.IntermediateKeysAsync());
                var refused = await Assert.ThrowsAsync<InvocationRefusedException>(ReadResultAsync);
                Assert.Equal(InvocationStatus.Conflict, refused.Status);
            }
        );

    [FullRunFact]
    public void A_rerun_with_fewer_shares_removes_the_other_outputs_also_after_the_retention() =>
        Run(
            Chain(shares: 7),
            async () =>
            {
                await RunAsync(Lines("old"));
                await RunAsync(Lines("other"), name: "a-1");
                await DeleteAsync(SplitKeys.Record("map", "a"));
                await DeleteAsync("all_a_2");
                await _sim.DeployAsync(First, Chain(shares: 2));

                await RunAsync("key\tnew\n");

                var outputs = await ReadAllAsync("all_a_", "mid_a_");
                Assert.Equal(["all_a_0", "all_a_1", "mid_a_0", "mid_a_1"], outputs.Keys);
                Assert.Equal(["", "", "key\tnew\n", "key\tnew\n"], outputs.Values.Order());
                Assert.Equal(7, (await ReadAllAsync("all_a-1_")).Count);
            }
        );

    [FullRunTheory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_large_response_changes_its_key_and_leaves_no_blob_after_a_rerun(bool hasOutput) =>
        Run(
            Chain(
                shares: 1,
                hasOutput,
                last: text => string.Concat(Enumerable.Repeat(text, 300_000))
            ),
            async () =>
            {
                foreach (var text in (string[])["one\n", "two\n"])
                {
                    var run = await RunAsync(text);
                    await _sim.DrainedAsync();
                    await _sim.Loop.DelayAsync(1);

                    Assert.Equal(1_200_000, run.ResultBytes);
                    Assert.Equal(
                        string.Concat(Enumerable.Repeat(text, 300_000)),
                        await ReadResultAsync()
                    );
                }

                await Task.Delay(2 * BlobLeases.LeaseDuration, _sim.Loop.Clock);
                Assert.Matches(
                    hasOutput ? "^all_a_0$" : @"\.kept/0$",
                    Assert.Single(await OwnersAsync())
                );
            }
        );

    [FullRunFact]
    public void A_function_that_nothing_gathers_keeps_its_responses_in_the_order_of_the_parts()
    {
        var app = new TestApp("words") { Partitions = 4 };
        Add(app, "map", text => text.Contains('7', StringComparison.Ordinal) ? "" : text.Trim());
        app.With("map", map => map with { Split = new() { Size = 4 } });
        var numbers = Enumerable.Range(100, 150).Select(number => $"{number}").ToList();
        Run(
            app,
            async () =>
            {
                await RunAsync(string.Join('\n', numbers));

                Assert.Equal(
                    string.Join(
                        '\n',
                        numbers.Where(one => !one.Contains('7', StringComparison.Ordinal))
                    ),
                    await ReadResultAsync()
                );

                await DeleteAsync((await First.IntermediateKeysAsync())[5]);
                await Assert.ThrowsAsync<IOException>(ReadResultAsync);

                await RunAsync("7\n");
                await _sim.DrainedAsync();
                Assert.Equal("", await ReadResultAsync());
                Assert.Empty(await First.IntermediateKeysAsync());
            }
        );
    }

    [FullRunFact]
    public void A_stream_fails_instead_of_returning_the_outputs_of_a_later_run() =>
        Run(
            Chain(shares: 40),
            async () =>
            {
                await RunAsync(Lines("old"));
                using var stream = await First.On(async () =>
                    await First.Node.Splits.OpenResultAsync(WordCount.Map, "a")
                );
                var read = new MemoryStream();
                Assert.Equal(1, await First.On(async () => await stream.ReadAsync(new byte[1])));

                await RunAsync(Lines("new"));

                for (var attempt = 0; attempt < 2; attempt++)
                {
                    await Assert.ThrowsAsync<IOException>(() => CopyAsync(stream, read));
                }

                var text = Encoding.UTF8.GetString(read.ToArray());
                Assert.Contains("old", text, StringComparison.Ordinal);
                Assert.DoesNotContain("new", text, StringComparison.Ordinal);
                Assert.Equal(
                    Lines("new").Split('\n').Order(),
                    (await ReadResultAsync()).Split('\n').Order()
                );
            }
        );

    [FullRunFact]
    public void A_deployment_during_a_run_fails_the_run_and_names_both_versions()
    {
        var hasRun = false;
        Run(
            Chain(shares: 1),
            async () =>
            {
                var upload = new SlowUpload();
                upload.Send(Lines("old"));
                var starting = First.StartAsync(upload);
                await _sim.Loop.DelayAsync(5);
                var next = Chain(shares: 2, last: Mark);
                await _sim.DeployAsync(First, next);
                upload.End();
                await starting;

                var run = await First.WaitAsync();

                Assert.Equal((SplitRunState.Failed, false), (run.State, hasRun));
                Assert.Contains(run.Version![..12], run.Error, StringComparison.Ordinal);
                var later = AppPackage.Create(next.Manifest).ContentHash;
                Assert.Contains(later[..12], run.Error, StringComparison.Ordinal);
            }
        );

        string Mark(string text)
        {
            hasRun = true;
            return text;
        }
    }

    [FullRunFact]
    [ExpectsLog(Faults.Functions)]
    public void Failing_shares_are_shown_up_to_a_limit_until_they_succeed()
    {
        var isBroken = true;
        Run(
            Chain(
                shares: 2 * FailingTask.ShownMax,
                last: text => isBroken ? throw new FormatException("Not yet.") : text,
                attempts: 100
            ),
            async () =>
            {
                await First.StartAsync(WordCount.StreamOf(Lines("one")));
                await _sim.Loop.DelayAsync(5);
                var running = await First.On(async () =>
                    await First.Node.Splits.GetAsync(WordCount.Map, "a")
                );
                isBroken = false;
                var ended = await First.WaitAsync();

                Assert.Equal(SplitRunState.Running, running!.State);
                Assert.Equal(
                    FailingTask.ShownMax,
                    running.Failures.DistinctBy(one => one.Part).Count()
                );
                Assert.All(
                    running.Failures,
                    failure =>
                    {
                        Assert.Equal("last", failure.Function);
                        Assert.InRange(failure.Attempts, 2, 7);
                        Assert.Contains("Not yet.", failure.Error, StringComparison.Ordinal);
                    }
                );
                Assert.Equal((SplitRunState.Succeeded, 0), (ended.State, ended.Failures.Count));
            }
        );
    }

    private static string Lines(string value) =>
        string.Concat(Enumerable.Range(0, 200).Select(number => $"key{number}\t{value}\n"));

    private static void Add(
        TestApp app,
        string name,
        Func<string, string> compute,
        int attempts = 1
    ) =>
        app.Answers(
            name,
            f =>
                f.OnMessage()
                    .Retry(
                        attempts,
                        TimeSpan.FromSeconds(1),
                        TimeSpan.FromSeconds(1),
                        RetryJitter.None
                    ),
            call => new(InvocationResult.Completed(Encoding.UTF8.GetBytes(compute(call.Text))))
        );

    /// <summary>Declares three functions that copy their lines. The last fails for the value "bad".</summary>
    private TestApp Chain(
        int shares,
        bool hasOutput = true,
        Func<string, string>? last = null,
        int attempts = 1
    )
    {
        var app = new TestApp("words");
        Add(app, "map", text => text);
        Add(app, "mid", text => text);
        Add(app, "last", last ?? Check, attempts);
        app.With("map", map => map with { Split = new() { Size = 1_000 } });
        app.With("mid", mid => mid with { Gather = Gather("map", "mid_{}_{}") });
        app.With(
            "last",
            end => end with { Gather = Gather("mid", hasOutput ? "all_{}_{}" : null) }
        );
        if (hasOutput)
        {
            app.Function(
                "follow",
                f => f.OnSet("all_{}_{}"),
                call =>
                {
                    _triggered.Add(call.Text);
                    return Task.CompletedTask;
                }
            );
        }

        app.Partitions = 4;
        return app;

        FunctionGather Gather(string from, string? output) =>
            new(from)
            {
                Shares = shares,
                Output = output is null ? null : KeyPattern.Parse(output),
            };

        static string Check(string text) =>
            text.Contains("bad", StringComparison.Ordinal)
                ? throw new FormatException("Bad.")
                : text;
    }

    private void Run(TestApp app, Func<Task> test) =>
        _sim.Run(async () =>
        {
            await _sim.ConvergedAsync();
            await _sim.DeployAsync(First, app);
            await test();
        });

    private async Task<SplitRun> RunAsync(string text, string name = "a")
    {
        await First.StartAsync(WordCount.StreamOf(text), name);
        return await First.WaitAsync(name);
    }

    private async Task<string> ReadResultAsync()
    {
        using var stream = await First.On(async () =>
            await First.Node.Splits.OpenResultAsync(WordCount.Map, "a")
        );
        return await CopyAsync(stream, new());
    }

    private Task<string> CopyAsync(Stream from, MemoryStream to) =>
        First.On(async () =>
        {
            var buffer = new byte[100_000];
            while (await from.ReadAsync(buffer) is > 0 and var count)
            {
                to.Write(buffer, 0, count);
            }

            return Encoding.UTF8.GetString(to.ToArray());
        });

    private Task<CommitResult> DeleteAsync(string key) =>
        First.On(async () =>
            await First.Store("words").CommitAsync(new KvBatch().Delete(KvKey.FromString(key)))
        );

    private async Task<SortedDictionary<string, string>> ReadAllAsync(params string[] prefixes)
    {
        var all = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var prefix in prefixes)
        {
            foreach (var entry in await ScanAsync(KvRange.Prefix(prefix), default))
            {
                all.Add(entry.Key.ToString(), Encoding.UTF8.GetString(entry.Value.Span));
            }
        }

        return all;
    }

    private async Task<IEnumerable<string>> OwnersAsync() =>
        (await ScanAsync(BlobKeys.Owners(), ReadOptions.System)).Select(owner =>
            Encoding.UTF8.GetString(owner.Value.Span)
        );

    private Task<List<KvEntry>> ScanAsync(KvRange range, ReadOptions options) =>
        First.On(async () =>
        {
            var store = First.Node.StoredKeys("words");
            var layout = (await store.GetLayoutsAsync(default)).Stored;
            var entries = new List<KvEntry>();
            for (var number = 0; number < layout.Count; number++)
            {
                var page = await store.Commits.Engine.ScanAsync(
                    layout.IdOf(number),
                    range,
                    options,
                    default
                );
                entries.AddRange(page.Entries);
            }

            return entries;
        });
}
