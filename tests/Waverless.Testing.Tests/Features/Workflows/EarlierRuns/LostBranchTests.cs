using Waverless.Workflows;
using static Waverless.Testing.Workflows.ScriptedFlow;

namespace Waverless.Testing.Workflows;

#pragma warning disable WVL031 // The tests show the code that the analyzer reports.

public sealed class LostBranchTests
{
    [Theory]
    [InlineData("step", "slow", "a b", "slow a b")]
    [InlineData("step", "slow next", "a", "slow a")]
    [InlineData("step", "wait next", "a b", "a b")]
    [InlineData("step", "slow+slow", "a+a wait b", "slow slow a a b")]
    [InlineData("step", "x", "a slow b", "x a slow b")]
    [InlineData("call", "slow", "a b", "slow a b")]
    [InlineData("call", "slow next", "a", "slow a")]
    [InlineData("call", "wait next", "a b", "a b")]
    [InlineData("call", "slow+slow", "a+a wait b", "slow slow a a b")]
    [InlineData("call", "x", "a slow b", "x a slow b")]
    public async Task A_loser_runs_only_its_cleanup(
        string kind,
        string body,
        string cleanup,
        string expected
    )
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            await flow.Race(
                async () =>
                {
                    try
                    {
                        await s.RunAsync(flow, body);
                    }
                    finally
                    {
                        await s.RunAsync(flow, cleanup);
                    }

                    await s.RunAsync(flow, "after");
                },
                () => flow.Sleep(Second * 2)
            );
        });

        Assert.Equal($"Succeeded {expected}", await s.EndAsync());
    }

    [Theory]
    [InlineData("step")]
    [InlineData("call")]
    public async Task A_loser_releases_what_it_acquires_late(string kind)
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            await flow.Race(
                async () =>
                {
                    await s.RunAsync(flow, "slow");
                    try
                    {
                        await s.RunAsync(flow, "x+y");
                    }
                    finally
                    {
                        await s.RunAsync(flow, "free");
                    }
                },
                () => flow.Sleep(Second * 2)
            );
            await s.RunAsync(flow, "wait wait");
        });

        Assert.Equal("Succeeded slow free", await s.EndAsync());
    }

    [Theory]
    [InlineData("step")]
    [InlineData("call")]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task A_loser_is_compensated_after_a_failure(string kind)
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            await flow.Race(
                async () =>
                {
                    await s.RunAsync(flow, "slow");
                    flow.OnFailure(() => s.RunAsync(flow, "undo"));
                    await s.RunAsync(flow, "next");
                },
                () => flow.Sleep(Second * 2)
            );
            throw new StepFailedException("Too late.");
        });

        Assert.Equal("Failed slow undo", await s.EndAsync());
    }

    [Theory]
    [InlineData("step")]
    [InlineData("call")]
    public async Task A_loser_is_compensated_after_a_later_cancellation(string kind)
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            await flow.Race(
                async () =>
                {
                    await s.RunAsync(flow, "slow");
                    flow.OnFailure(() => s.RunAsync(flow, "undo"));
                    await s.RunAsync(flow, "next");
                },
                () => flow.Sleep(Second * 2)
            );
            await flow.WaitForEvent("never");
        });

        Assert.Equal("Running slow", await s.EndAsync());
        Assert.Equal("Cancelled slow undo", await s.CancelAsync());
    }

    [Theory]
    [InlineData("step")]
    [InlineData("call")]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task A_branch_that_runs_beside_a_failure_is_compensated(string kind)
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            async Task BookAsync()
            {
                await s.RunAsync(flow, "slow");
                flow.OnFailure(() => s.RunAsync(flow, "undo"));
                await s.RunAsync(flow, "next");
            }

            await Task.WhenAny(BookAsync(), flow.Sleep(Second));
            throw new StepFailedException("Too late.");
        });

        Assert.Equal("Failed slow undo", await s.EndAsync());
    }

    [Theory]
    [InlineData("step")]
    [InlineData("call")]
    public async Task A_late_result_does_not_replace_that_of_the_winner(string kind)
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            var winner = "timeout";
            await flow.Race(
                async () =>
                {
                    await s.RunAsync(flow, "slow");
                    winner = "loser";
                },
                () => flow.Sleep(Second * 2)
            );
            await s.RunAsync(flow, "wait");
            await s.RunAsync(flow, winner);
        });

        Assert.Equal("Succeeded slow timeout", await s.EndAsync());
    }

    [Theory]
    [InlineData("step")]
    [InlineData("call")]
    public async Task A_loser_without_cleanup_does_not_delay_the_end(string kind)
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            await flow.Race(
                async () =>
                {
                    await s.RunAsync(flow, "slow next");
                },
                () => flow.Sleep(Second * 2)
            );
        });

        await s.Flow.AdvanceAsync(Second * 2);

        Assert.True((await s.Flow.FindAsync("1")).HasEnded);
        Assert.Equal("Succeeded slow", await s.EndAsync());
    }

    [Fact]
    public async Task A_loser_that_swallows_the_exception_does_not_continue()
    {
        await using var s = new ScriptedFlow();
        await s.StartAsync(async flow =>
        {
            await flow.Race(
                async () =>
                {
                    for (var round = 0; round < 3; round++)
                    {
                        try
                        {
                            await s.RunAsync(flow, "poll wait");
                        }
                        catch (OperationCanceledException)
                        {
                            await s.RunAsync(flow, "log");
                        }
                    }
                },
                () => flow.Sleep(Second * 2)
            );
        });

        Assert.Equal("Succeeded poll", await s.EndAsync());
    }

    [Fact]
    public async Task A_losing_step_that_never_ends_is_abandoned()
    {
        await using var s = new ScriptedFlow();
        await s.StartAsync(async flow =>
        {
            await flow.Race(
                async () =>
                {
                    await flow.Step(
                        "hang",
                        () => Task.Delay(TimeSpan.FromDays(1), s.Flow.Host.Time)
                    );
                },
                () => flow.Sleep(Second * 2)
            );
            await s.RunAsync(flow, "wait wait next");
        });

        Assert.Equal("Succeeded next", await s.EndAsync());
    }

    [Fact]
    public async Task The_waiting_calls_of_a_loser_never_run()
    {
        await using var s = new ScriptedFlow();
        await s.StartAsync(async flow =>
        {
            await flow.Race(
                async () =>
                {
                    await Task.WhenAll(
                        Enumerable.Range(0, 5).Select(_ => flow.Call("other/limited"))
                    );
                },
                () => flow.Sleep(Second * 2)
            );
        });

        await s.Flow.AdvanceAsync(TimeSpan.FromDays(3));

        Assert.Equal("Succeeded limited limited", await s.EndAsync());
    }
}
