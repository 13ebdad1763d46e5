using System.Collections.Concurrent;
using Waverless.Workflows;

#pragma warning disable WVL024, WVL026, WVL028 // The workflows await code that the analyzer cannot follow.

namespace Waverless.Testing.Workflows;

public sealed class LibraryTests
{
    private readonly ConcurrentQueue<string> _ran = [];

    public static TheoryData<string> Shapes => [.. LibraryShapes.All.Keys];

    [Theory]
    [MemberData(nameof(Shapes))]
    public async Task A_library_that_awaits_steps_replays_in_the_same_order(string shape)
    {
        await using var flow = await StartAsync(
            (context, mix) =>
                LibraryShapes.All[shape](async name =>
                {
                    await context
                        .Sleep(TimeSpan.FromSeconds(name[0]))
                        .ConfigureAwait(mix[0] == 't');
                    return await context.Step(name, () => Note(name)).ConfigureAwait(mix[1] == 't');
                })
        );

        foreach (var mix in new[] { "tt", "tf", "ft", "ff" })
        {
            _ran.Clear();
            var id = await flow.BeginAsync(mix);
            await flow.AdvanceAsync(TimeSpan.FromMinutes(5));

            Assert.Equal(("\"ab\"", "ab"), (await flow.ResultAsync(id), string.Concat(_ran)));
        }
    }

    [Theory]
    [InlineData("run")]
    [InlineData("delay")]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task A_library_that_awaits_a_thread_or_timer_stops_the_workflow(string kind)
    {
        await using var flow = await StartAsync(
            (context, _) =>
                LibraryShapes.All["loop"](async name =>
                {
                    if (name == "b")
                    {
                        await (
                            kind == "run" ? Task.Run(() => { }) : Task.Delay(60_000)
                        ).ConfigureAwait(false);
                    }

                    return await context.Step(name, () => Note(name));
                })
        );

        var stopped = await flow.FindAsync(await flow.BeginAsync());

        Assert.Equal((WorkflowState.NeedsAttention, "a"), (stopped.State, string.Concat(_ran)));
    }

    [Fact]
    public async Task Other_code_that_a_workflow_resumes_runs_outside_the_workflow()
    {
        var signal = new TaskCompletionSource();
        var other = ObserveAsync(signal.Task);
        await using var flow = await StartAsync((_, _) => Note($"{signal.TrySetResult()}"));

        await flow.BeginAsync();

        Assert.Null(await other);
    }

    [Fact]
    public async Task Background_work_that_a_workflow_has_started_stays_outside_the_workflow()
    {
        var signal = new TaskCompletionSource();
        Task<SynchronizationContext?>? background = null;
        await using var flow = await StartAsync(
            (_, _) =>
            {
                var thread = new Thread(() => background = ObserveAsync(signal.Task));
                thread.Start();
                thread.Join();
                return Note($"{signal.TrySetResult()}");
            }
        );

        await flow.BeginAsync();

        Assert.Null(await background!);
    }

    [Fact]
    public async Task A_strict_earlier_run_awaits_a_library_without_the_declaration()
    {
        await using var flow = await FlowHost.StartAsync(
            (context, _) =>
                LibraryShapes.All["loop"](async name =>
                    await context.Step(name, () => Note(name)).ConfigureAwait(false)
                ),
            start: RunStart.Strict
        );

        Assert.Equal("\"ab\"", await flow.ResultAsync(await flow.BeginAsync()));
    }

    [Theory]
    [InlineData(RunStart.Current)]
    [InlineData(RunStart.Lenient)]
    public async Task Without_the_declaration_pool_work_starts_while_the_code_runs(RunStart start)
    {
        await using var flow = await FlowHost.StartAsync(
            (_, _) =>
            {
                var work = Task.Run(() => { });
                return Note($"{SpinWait.SpinUntil(() => work.IsCompleted, 20_000)}");
            },
            start: start
        );

        Assert.Equal("\"True\"", await flow.ResultAsync(await flow.BeginAsync()));
    }

    private static Task<FlowHost> StartAsync(Func<WorkflowContext, string, Task<string>> code) =>
        FlowHost.StartAsync(code, declare: f => f.AwaitsLibraries());

    private static async Task<SynchronizationContext?> ObserveAsync(Task signal)
    {
        await signal.ConfigureAwait(false);
        return SynchronizationContext.Current;
    }

    private Task<string> Note(string name)
    {
        _ran.Enqueue(name);
        return Task.FromResult(name);
    }
}
