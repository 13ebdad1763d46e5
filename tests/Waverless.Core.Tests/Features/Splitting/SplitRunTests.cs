using System.Text;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Splitting;

public sealed class SplitRunTests
{
    private readonly ClusterSim _sim = new();
    private readonly string _text = WordCount.Text(lines: 300);

    private ClusterSimNode First => _sim.Nodes[1];

    [FullRunTheory]
    [InlineData(1, 1)]
    [InlineData(8, 5)]
    [InlineData(64, 70)]
    public void A_run_gives_the_same_result_for_any_partitions_and_shares(
        int partitions,
        int shares
    )
    {
        WordCount.Declare(_sim.App("words"), partitions, shares);
        _sim.Run(async () =>
        {
            var started = await First.StartAsync(WordCount.StreamOf(_text));
            var run = await _sim.Nodes[2].WaitAsync();

            await First.AssertCountedAsync(run, _text);
            var parts = started.Stages[0].Total!.Value;
            Assert.True(parts > SplitKeys.PartSlots);
            Assert.Equal([new("map", parts, parts), new("reduce", shares, shares)], run.Stages);
            Assert.Equal(Encoding.UTF8.GetByteCount(_text), run.InputBytes);
            Assert.Empty(await First.IntermediateKeysAsync());
        });
    }

    [Fact]
    public void An_empty_input_completes_each_share_without_lines()
    {
        WordCount.Declare(_sim.App("words"));
        _sim.Run(async () =>
        {
            await First.StartAsync(Stream.Null);
            var run = await First.WaitAsync();

            await First.AssertCountedAsync(run, "");
            Assert.Equal([new("map", 0, 0), new("reduce", 5, 5)], run.Stages);
        });
    }

    [FullRunFact]
    public void A_share_has_its_lines_in_the_order_of_the_input_also_in_a_later_step()
    {
        var app = _sim.App("words");
        Script copy = call => new(InvocationResult.Completed(Encoding.UTF8.GetBytes(call.Text)));
        app.Answers("map", f => f.OnMessage(), copy)
            .With("map", map => map with { Split = new() { Size = 10 } });
        app.Answers("next", f => f.OnMessage(), copy)
            .With("next", next => next with { Gather = new("map") { Shares = 7 } });
        app.Answers("last", f => f.OnMessage(), copy)
            .With(
                "last",
                last =>
                    last with
                    {
                        Gather = new("next") { Shares = 1, Output = KeyPattern.Parse("all_{}_{}") },
                    }
            );
        app.Partitions = 4;
        var text = string.Concat(Enumerable.Range(0, 200).Select(number => $"key\t{number}\n"));
        _sim.Run(async () =>
        {
            await First.StartAsync(WordCount.StreamOf(text));

            Assert.Equal(["all_a_0"], (await First.WaitAsync()).Outputs);
            Assert.Equal(text, await First.GetAsync("words", "all_a_0"));
        });
    }

    [FullRunFact]
    public void Parts_run_while_the_input_arrives_and_a_cut_input_leaves_none()
    {
        WordCount.Declare(_sim.App("words"));
        _sim.Run(async () =>
        {
            var (upload, starting) = await BeginUploadAsync(First);

            upload.End(new IOException("The connection was reset."));
            await Assert.ThrowsAsync<IOException>(() => starting);
            var run = await First.WaitAsync();

            Assert.Equal(
                (SplitRunState.Failed, "The input was cut: The connection was reset."),
                (run.State, run.Error)
            );
            Assert.Empty(run.Outputs);
            Assert.Empty(await First.IntermediateKeysAsync());
            Assert.DoesNotContain(
                _sim.Attempts,
                attempt => attempt.Function.EndsWith("reduce", StringComparison.Ordinal)
            );
        });
    }

    [FullRunFact]
    [ExpectsLog(Faults.Peers | Faults.Store)]
    public void The_loss_of_the_receiving_node_fails_the_run_and_leaves_no_parts()
    {
        WordCount.Declare(_sim.App("words"));
        _sim.Run(async () =>
        {
            await BeginUploadAsync(_sim.Nodes[2]);

            _sim.Crash(2);
            await _sim.BootAsync(2);
            var run = await First.WaitAsync();

            Assert.Equal(
                (SplitRunState.Failed, "The node that received the input was lost."),
                (run.State, run.Error)
            );
            Assert.Empty(await First.IntermediateKeysAsync());
        });
    }

    [FullRunFact]
    public void An_upload_may_pause_for_longer_than_its_lease()
    {
        WordCount.Declare(_sim.App("words"));
        _sim.Run(async () =>
        {
            var (upload, starting) = await BeginUploadAsync(First);

            await Task.Delay(3 * Splitter.LeaseDuration, _sim.Loop.Clock);
            upload.End();
            await starting;

            await First.AssertCountedAsync(await First.WaitAsync(), _text);
        });
    }

    [FullRunFact]
    public void A_cancellation_stops_the_upload_and_removes_later_parts()
    {
        WordCount.Declare(_sim.App("words"));
        _sim.Run(async () =>
        {
            var (upload, starting) = await BeginUploadAsync(First);

            Assert.True(await CancelAsync());
            await First.WaitAsync();
            upload.Send(_text);

            Assert.Equal(SplitRunState.Cancelled, (await starting).State);
            Assert.False(await CancelAsync());
            await _sim.DrainedAsync();
            Assert.Empty(await First.IntermediateKeysAsync());
        });
    }

    [Fact]
    public void A_share_of_a_cancelled_run_does_not_overwrite_the_output_of_the_next_run()
    {
        var release = new TaskCompletionSource();
        var held = 0;
        WordCount.Declare(_sim.App("words"), shares: 1, before: HoldFirstShare);
        _sim.Run(async () =>
        {
            await First.StartAsync(WordCount.StreamOf("old\n"));
            await _sim.UntilAsync(() => held == 1);
            await CancelAsync();
            Assert.Equal(SplitRunState.Cancelled, (await First.WaitAsync()).State);

            await First.StartAsync(WordCount.StreamOf("new\n"));
            var run = await First.WaitAsync();
            release.SetResult();
            await _sim.DrainedAsync();

            await First.AssertCountedAsync(run, "new\n");
            Assert.Empty(await First.IntermediateKeysAsync());
        });

        Task HoldFirstShare(ScriptCall call) =>
            call.Invocation.Function.Name == "reduce" && held++ == 0
                ? release.Task
                : Task.CompletedTask;
    }

    [Fact]
    [ExpectsLog(Faults.Functions)]
    public void A_part_without_attempts_fails_the_run_and_is_named()
    {
        WordCount.Declare(
            _sim.App("words"),
            before: call =>
                call.Text.Contains("poison", StringComparison.Ordinal)
                    ? throw new FormatException("Not a word.")
                    : Task.CompletedTask
        );
        _sim.Run(async () =>
        {
            var line = new string('x', 99) + "\n";
            await First.StartAsync(WordCount.StreamOf($"{line}{line}poison\n"));
            var run = await First.WaitAsync();

            Assert.Equal(
                (SplitRunState.Failed, "map", 2),
                (run.State, run.FailedFunction, run.FailedPart)
            );
            Assert.Contains("Not a word.", run.Error, StringComparison.Ordinal);
            Assert.Empty(await First.IntermediateKeysAsync());
        });
    }

    [FullRunFact]
    public void A_share_above_the_body_limit_fails_the_run_with_advice()
    {
        WordCount
            .Declare(_sim.App("words"), shares: 1)
            .With("reduce", reduce => reduce with { Limits = reduce.Limits with { Body = 1000 } });
        _sim.Run(async () =>
        {
            await First.StartAsync(WordCount.StreamOf(_text));
            var run = await First.WaitAsync();

            Assert.Equal(("reduce", 0), (run.FailedFunction, run.FailedPart));
            Assert.EndsWith(
                "Raise the number of shares if it has many keys, or 'limits: body'.",
                run.Error,
                StringComparison.Ordinal
            );
        });
    }

    [FullRunFact]
    public void The_name_of_a_run_is_refused_until_the_run_has_ended()
    {
        WordCount.Declare(_sim.App("words"));
        _sim.Run(async () =>
        {
            await BeginUploadAsync(First);

            var taken = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
                _sim.Nodes[2].StartAsync(Stream.Null)
            );
            var invalid = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
                First.StartAsync(Stream.Null, "a/b")
            );
            await First.StartAsync(Stream.Null, "b");

            Assert.Equal(
                (InvocationStatus.Conflict, InvocationStatus.BadPayload),
                (taken.Status, invalid.Status)
            );
            var runs = await First.On(async () =>
                await First.Node.Splits.ListAsync(WordCount.Map).ToListAsync()
            );
            Assert.Equal(["a", "b"], runs.Select(run => run.Name));
        });
    }

    [Fact]
    public void An_ended_run_is_forgotten_after_its_retention()
    {
        var sim = new Sim();
        WordCount.Declare(sim.App("words"));
        sim.Run(async () =>
        {
            var node = (await sim.BootAsync()).Node;
            await node.Splits.StartAsync(WordCount.Map, Stream.Null, "a");
            var run = await node.Splits.WaitAsync(WordCount.Map, "a");

            var stored = await node.Store("words")
                .GetAsync(
                    SplitKeys.Record("map", "a"),
                    new System.Buffers.ArrayBufferWriter<byte>()
                );

            Assert.InRange(
                stored.DeadlineMs
                    - (run.EndedAt + RunRecord.Retention)!.Value.ToUnixTimeMilliseconds(),
                0,
                1000
            );
        });
    }

    [FullRunFact]
    public void Each_write_to_the_key_starts_a_run_after_the_earlier_run()
    {
        WordCount.Declare(_sim.App("words"));
        _sim.Run(async () =>
        {
            await First.SetAsync("words", "text_a", _text);
            await _sim.UntilAsync(() =>
                _sim.Attempts.Any(attempt =>
                    attempt.Function.EndsWith("map", StringComparison.Ordinal)
                )
            );
            await First.SetAsync("words", "text_a", "the end");
            await _sim.DrainedAsync();
            await Task.Delay(TimeSpan.FromSeconds(10), _sim.Loop.Clock);

            await First.AssertCountedAsync(await First.WaitAsync(), "the end");
            Assert.Empty(await First.IntermediateKeysAsync());
        });
    }

    [FullRunFact]
    public void A_call_starts_a_run_and_can_wait_for_its_end()
    {
        WordCount.Declare(_sim.App("words"));
        _sim.Run(async () =>
        {
            var request = new InvocationRequest(WordCount.Map, Payload.FromText(_text))
            {
                WaitForCascade = true,
            };

            var result = await First.On(async () => await First.Node.Invoker.InvokeAsync(request));

            Assert.Contains("\"state\":\"Succeeded\"", result.Text, StringComparison.Ordinal);
        });
    }

    [Fact]
    [ExpectsLog(Faults.Functions)]
    public void A_message_from_outside_a_run_becomes_a_dead_letter()
    {
        WordCount.Declare(_sim.App("words"));
        _sim.Run(async () =>
        {
            await First.On(async () =>
                await First.Store("words").CommitAsync(new KvBatch().Enqueue("reduce", "{}"u8))
            );
            await _sim.DrainedAsync();

            var letters = await First.On(async () =>
                await First.Node.DeadLetters.ListAsync(new() { App = "words" }, default)
            );
            Assert.Contains(
                "takes only the parts of a run",
                Assert.Single(letters.Letters).Record.LastError,
                StringComparison.Ordinal
            );
        });
    }

    private Task<bool> CancelAsync() =>
        First.On(async () => await First.Node.Splits.CancelAsync(WordCount.Map, "a"));

    /// <summary>Sends the text without ending the input, and waits until parts have run.</summary>
    private async Task<(SlowUpload Upload, Task<SplitRun> Starting)> BeginUploadAsync(
        ClusterSimNode node
    )
    {
        var upload = new SlowUpload();
        upload.Send(_text);
        var starting = node.StartAsync(upload);
        await Task.Delay(TimeSpan.FromSeconds(5), _sim.Loop.Clock);

        var run = await node.On(async () => await node.Node.Splits.GetAsync(WordCount.Map, "a"));
        Assert.True(
            run is { State: SplitRunState.Receiving, Stages: [{ Done: > 10, Total: null }, _] }
        );
        return (upload, starting);
    }
}
