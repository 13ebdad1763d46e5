using Waverless.Invocations;
using static Waverless.Scripts.Sandboxes.TestEngine;

namespace Waverless.Scripts.Sandboxes;

public sealed class StepSchedulerTests
{
    [Fact]
    public async Task Quick_scripts_that_begin_to_loop_block_neither_their_caller_nor_another_app()
    {
        using var test = await StartAsync(threads: 256);
        var paces = Enumerable
            .Range(0, FullRun.Choose(8, LongStep.PoolThreadsMax + 8))
            .Select(_ => Quick())
            .ToList();
        var loops = paces.ConvertAll(async pace =>
        {
            using var sandbox = test.Image.Open(
                Settings() with
                {
                    Deadline = new(long.MaxValue / 2),
                }
            );
            var status = await StatusAsync(
                sandbox.RunAsync(pace, 0, _ => Call(sandbox, "loop")).AsTask()
            );
            return (status, sandbox.ProcessorTime > TimeSpan.Zero);
        });
        await Eventually.HoldsAsync(() => !paces.Exists(pace => pace.IsQuick(default)));

        using var other = test.Image.Open(Settings("other"));
        Assert.Equal(9, await other.RunAsync(Quick(), 0, _ => Call(other, "load", Page)));
        Assert.Equal(9, await CallAsync(other, "load", Page));
        await Eventually.HoldsAsync(() => test.Threads.ActiveCount == 0);
        test.Clock.Now = long.MaxValue / 2;
        Assert.All(
            await Task.WhenAll(loops),
            end => Assert.Equal((InvocationStatus.TimedOut, true), end)
        );
    }

    [Fact]
    public async Task A_step_that_waits_for_a_thread_ends_at_its_deadline()
    {
        using var test = await StartAsync(threads: 1);
        using var cancel = new CancellationTokenSource();
        using var looping = test.Image.Open(Settings() with { Cancellation = cancel.Token });
        using var queued = test.Image.Open(Settings() with { Deadline = new(1) });
        var loop = CallAsync(looping, "loop");
        Assert.Equal(InvocationStatus.TimedOut, await StatusAsync(CallAsync(queued, "trap")));
        await cancel.CancelAsync();
        Assert.Equal(InvocationStatus.Cancelled, await StatusAsync(loop));
        Assert.False(queued.HasRun);
    }

    [Fact]
    public async Task An_unknown_script_runs_on_a_guest_thread_in_the_context_of_its_caller()
    {
        using var test = await StartAsync();
        using var sandbox = test.Image.Open(Settings());
        var local = new AsyncLocal<int> { Value = 5 };
        Assert.Equal(
            (true, 5),
            await sandbox.RunAsync(new(), 0, _ => (test.Threads.IsGuestThread, local.Value))
        );
    }

    [Fact]
    public void A_script_is_slow_after_a_long_step_or_many_medium_ones_and_recovers()
    {
        var pace = Quick();
        pace.Record(TimeSpan.FromMilliseconds(2));
        Assert.True(pace.IsQuick(default));
        Assert.False(pace.IsQuick(TimeSpan.FromSeconds(1)));
        pace.Record(2 * StepPace.ShortMax);
        pace.Record(default);
        Assert.False(pace.IsQuick(default));
        pace.Record(default);
        Assert.True(pace.IsQuick(default));
    }

    [Fact]
    public void A_script_with_one_long_step_gets_as_many_slices_as_a_script_with_fifty()
    {
        var slices = new ProcessorSlices(processors: 1);
        var (greedy, modest) = (new StepPace(), new StepPace());
        List<(ManualResetEventSlim Slice, StepPace Script)> steps = [];
        Add(greedy, 50);
        CountModestSlices(100);
        Add(modest, 1);
        Assert.Equal(ProcessorSlices.HeadStart, CountModestSlices(1 + ProcessorSlices.HeadStart));
        Assert.InRange(CountModestSlices(100), 49, 51);
        slices.Leave(steps[^1].Slice);
        Assert.Equal(0, CountModestSlices(10));

        void Add(StepPace script, int count)
        {
            for (; count > 0; count--)
            {
                steps.Add((new(), script));
                slices.Request(steps[^1].Slice, script);
            }
        }

        int CountModestSlices(int count) =>
            Enumerable
                .Range(0, count)
                .Count(_ =>
                {
                    var (slice, script) = Assert.Single(steps, step => step.Slice.IsSet);
                    slices.Request(slice, script);
                    return script == modest;
                });
    }

    private static StepPace Quick()
    {
        var pace = new StepPace();
        pace.Record(TimeSpan.Zero);
        return pace;
    }
}
