using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Flow;
using static Waverless.Testing.Workflows.ScriptedFlow;

namespace Waverless.Testing.Workflows;

#pragma warning disable WVL031 // The tests show the code that the analyzer reports.

public sealed class StrictCancellationTests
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
    public async Task Only_the_cleanup_runs(
        string kind,
        string body,
        string cleanup,
        string expected
    )
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            flow.OnFailure(() => s.RunAsync(flow, "wait undo"));
            try
            {
                await s.RunAsync(flow, body);
            }
            finally
            {
                await s.RunAsync(flow, cleanup);
            }

            await s.RunAsync(flow, "after");
        });

        Assert.Equal($"Cancelled {expected} undo", await s.CancelAsync());
    }

    [Theory]
    [InlineData("step")]
    [InlineData("call")]
    public async Task Running_work_is_compensated(string kind)
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            await s.RunAsync(flow, "slow");
            flow.OnFailure(() => s.RunAsync(flow, "undo"));
            await s.RunAsync(flow, "next");
        });

        Assert.Equal("Cancelled slow undo", await s.CancelAsync());
    }

    [Theory]
    [InlineData("step")]
    [InlineData("call")]
    public async Task Nested_handlers_clean_up_when_the_code_returns_a_result(string kind)
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            try
            {
                try
                {
                    await s.RunAsync(flow, "slow");
                }
                finally
                {
                    await s.RunAsync(flow, "inner");
                }

                await s.RunAsync(flow, "next");
            }
            catch (OperationCanceledException)
            {
                await s.RunAsync(flow, "caught");
            }
            finally
            {
                await s.RunAsync(flow, "outer");
            }
        });

        Assert.Equal("Cancelled slow inner caught outer", await s.CancelAsync());
    }

    [Theory]
    [InlineData("other/work", "Cancelled slow undo")]
    [InlineData("other/script", "Cancelled slow undo")]
    public async Task The_last_call_or_child_is_compensated(string function, string expected)
    {
        await using var s = new ScriptedFlow();
        await s.StartAsync(async flow =>
        {
            await flow.Call(function, "slow");
            flow.OnFailure(() => s.RunAsync(flow, "undo"));
        });

        Assert.Equal(expected, await s.CancelAsync());
    }

    [Fact]
    public async Task Code_that_hides_the_cancellation_does_not_continue_as_new()
    {
        await using var s = new ScriptedFlow();
        await s.StartAsync(async flow =>
        {
            await Task.WhenAny(flow.Sleep(Second * 9), flow.WaitForEvent("go"));
            flow.ContinueAsNew("");
        });

        Assert.Equal("Cancelled", await s.CancelAsync());
    }

    [FullRunFact]
    public async Task Trials_end_a_polling_loop_and_change_no_log_or_scoped_service()
    {
        await using var s = new ScriptedFlow();
        await s.StartAsync(async flow =>
        {
            var names = flow.Services.GetRequiredService<List<string>>();
            names.Add("undo");
            flow.OnFailure(() => s.RunAsync(flow, string.Join(' ', names)));
            try
            {
                await s.RunAsync(flow, "slow");
            }
            catch (OperationCanceledException)
            {
                flow.Logger.Log(
                    LogLevel.Error,
                    default,
                    "Only a trial throws.",
                    null,
                    (text, _) => text
                );
                while (await flow.Step("poll", () => s.WorkAsync("poll")) == 0) { }
            }

            await s.RunAsync(flow, "next");
        });

        Assert.Equal("Cancelled slow undo", await s.CancelAsync());
    }

    [Fact]
    public async Task Cleanup_can_use_its_own_results()
    {
        await using var s = new ScriptedFlow();
        await s.StartAsync(async flow =>
        {
            try
            {
                await s.RunAsync(flow, "slow");
            }
            finally
            {
                for (var left = await flow.Step("ls", () => s.WorkAsync("ls")); left > 0; left--)
                {
                    await s.RunAsync(flow, "rm");
                }
            }

            await s.RunAsync(flow, "next");
        });

        Assert.Equal("Cancelled slow ls rm rm", await s.CancelAsync());
    }

    [Theory]
    [InlineData("step")]
    [InlineData("call")]
    public async Task A_finally_block_runs_after_WhenAny(string kind)
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            try
            {
                await Task.WhenAny(flow.WaitForEvent("go"), flow.Sleep(Second * 9));
            }
            finally
            {
                await s.RunAsync(flow, "a b");
            }

            await s.RunAsync(flow, "next");
        });

        Assert.Equal("Cancelled a b", await s.CancelAsync());
    }

    [Theory]
    [InlineData("slow", "slow slow")]
    [InlineData("x wait", "x x")]
    public async Task Cleanup_that_releases_a_semaphore_starts_no_other_branch(
        string body,
        string expected
    )
    {
        await using var s = new ScriptedFlow();
        await s.StartAsync(async flow =>
        {
            using var gate = new SemaphoreSlim(2);
            await Task.WhenAll(
                Enumerable
                    .Range(0, 4)
                    .Select(async _ =>
                    {
                        await gate.WaitAsync();
                        try
                        {
                            await s.RunAsync(flow, body);
                        }
                        finally
                        {
                            await s.RunAsync(flow, "free");
                            gate.Release();
                        }
                    })
            );
        });

        Assert.Equal($"Cancelled {expected} free free free free", await s.CancelAsync());
    }

    [Theory]
    [InlineData("step", "Cancelled")]
    [InlineData("step", "Terminated")]
    [InlineData("limited", "Cancelled")]
    [InlineData("limited", "Terminated")]
    [InlineData("child", "Cancelled")]
    [InlineData("child", "Terminated")]
    public async Task Work_that_waits_for_a_limit_never_runs(string work, string end)
    {
        await using var s = new ScriptedFlow();
        await s.StartAsync(async flow =>
        {
            await Task.WhenAll(
                Enumerable
                    .Range(0, 20)
                    .Select(_ =>
                        work == "step"
                            ? flow.Step(
                                "s",
                                () => s.WorkAsync("limited"),
                                new() { Limits = [new("scarce")] }
                            )
                            : (Task)flow.Call($"other/{work}", "")
                    )
            );
        });

        await (
            end == "Cancelled"
                ? s.Flow.Workflows.CancelAsync(FlowHost.Function, "1")
                : s.Flow.Workflows.TerminateAsync(FlowHost.Function, "1")
        );

        Assert.Equal($"{end} limited limited", await s.EndAsync());
        await s.Flow.AdvanceAsync(TimeSpan.FromDays(40));
        Assert.Equal("limited limited", s.Log);
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed)]
    public async Task A_failed_call_is_not_retried()
    {
        await using var s = new ScriptedFlow();
        await s.StartAsync(async flow =>
        {
            await flow.WaitForEvent("go");
            await flow.Call("other/work", "x");
        });

        s.Flow.Host.Faults.Fail("other/work");
        await s.Flow.RaiseAsync("1", "go");

        Assert.Equal("Cancelled", await s.CancelAsync());
    }

    [Fact]
    public async Task A_call_in_finally_that_already_waits_still_runs()
    {
        await using var s = new ScriptedFlow();
        await s.StartAsync(async flow =>
        {
            try
            {
                await flow.WaitForEvent("go");
            }
            finally
            {
                await flow.Call("other/work", "free");
            }

            await s.RunAsync(flow, "next");
        });

        await s.Flow.Host.Flow.PauseAsync(FlowTarget.ForApp("other"));
        await s.Flow.RaiseAsync("1", "go");
        Assert.Equal("Running", await s.CancelAsync());
        await s.Flow.Host.Flow.ResumeAsync(FlowTarget.ForApp("other"));

        Assert.Equal("Cancelled free", await s.EndAsync());
    }

    [Fact]
    public async Task A_paused_workflow_is_cancelled_and_compensated_after_the_resume()
    {
        await using var s = new ScriptedFlow();
        await s.StartAsync(async flow =>
        {
            flow.OnFailure(() => s.RunAsync(flow, "undo"));
            await flow.WaitForEvent("go");
            await flow.Call("other/work", "next");
        });

        await s.Flow.Host.Flow.PauseAsync(FlowTarget.ForApp("app"));
        await s.Flow.RaiseAsync("1", "go");
        Assert.Equal("Running", await s.CancelAsync());
        await s.Flow.Host.Flow.ResumeAsync(FlowTarget.ForApp("app"));

        Assert.Equal("Cancelled undo", await s.EndAsync());
    }

    [Fact]
    public async Task A_result_can_select_a_step_of_the_cleanup()
    {
        await using var s = new ScriptedFlow();
        await s.StartAsync(async flow =>
        {
            var end = "rollback";
            try
            {
                await s.RunAsync(flow, "slow");
                end = "commit";
            }
            finally
            {
                await s.RunAsync(flow, $"{end} unlock");
            }

            await s.RunAsync(flow, "next");
        });

        Assert.Equal("Cancelled slow commit unlock", await s.CancelAsync());
    }

    [Theory]
    [InlineData("step")]
    [InlineData("call")]
    public async Task Branches_of_a_cancelled_race_clean_up_before_the_compensations(string kind)
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            async Task HoldAsync(string work)
            {
                try
                {
                    await s.RunAsync(flow, work);
                }
                finally
                {
                    await s.RunAsync(flow, "free free");
                }
            }

            flow.OnFailure(() => s.RunAsync(flow, "undo"));
            await flow.Race(
                () => flow.Sleep(Second * 9),
                () => HoldAsync("wait"),
                () => HoldAsync("slow next")
            );
            await s.RunAsync(flow, "after");
        });

        Assert.Equal("Cancelled slow free free free free undo", await s.CancelAsync());
    }

    [FullRunFact]
    public async Task Many_branches_clean_up_and_send_no_waiting_call()
    {
        await using var s = new ScriptedFlow();
        await s.StartAsync(flow =>
            Task.WhenAll(
                Enumerable
                    .Range(0, 1_200)
                    .Select(async _ =>
                    {
                        try
                        {
                            await flow.Call("other/limited");
                            await flow.WaitForEvent("never");
                        }
                        finally
                        {
                            await s.RunAsync(flow, "free");
                        }
                    })
            )
        );

        Assert.Equal(
            "Cancelled limited limited" + string.Concat(Enumerable.Repeat(" free", 1_200)),
            await s.CancelAsync()
        );
    }
}
