using Waverless.Workflows;
using static Waverless.Testing.Workflows.ScriptedFlow;

namespace Waverless.Testing.Workflows;

#pragma warning disable WVL031 // The tests show the code that the analyzer reports.

public sealed class CancelledHandlerTests
{
    [Theory]
    [InlineData("step", "slow", "slow")]
    [InlineData("step", "x wait", "x")]
    [InlineData("call", "slow", "slow")]
    [InlineData("call", "x wait", "x")]
    public async Task Work_after_a_catch_block_is_no_cleanup(string kind, string body, string done)
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            try
            {
                await s.RunAsync(flow, body);
            }
            catch { }

            await s.RunAsync(flow, "charge ship");
        });

        Assert.Equal($"Cancelled {done}", await s.CancelAsync());
    }

    [Theory]
    [InlineData("step", "slow", "slow")]
    [InlineData("step", "x wait", "x")]
    [InlineData("call", "slow", "slow")]
    [InlineData("call", "x wait", "x")]
    public async Task A_loop_that_swallows_the_exception_stops(
        string kind,
        string body,
        string done
    )
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            flow.OnFailure(() => s.RunAsync(flow, "undo"));
            for (var round = 0; round < 20; round++)
            {
                try
                {
                    await s.RunAsync(flow, body);
                }
                catch (Exception) { }
            }

            await s.RunAsync(flow, "report");
        });

        Assert.Equal($"Cancelled {done} undo", await s.CancelAsync());
    }

    [Theory]
    [InlineData("step", "slow", "slow")]
    [InlineData("step", "x wait", "x")]
    [InlineData("call", "slow", "slow")]
    [InlineData("call", "x wait", "x")]
    public async Task A_finally_block_runs_after_a_catch_block(
        string kind,
        string body,
        string done
    )
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            try
            {
                await s.RunAsync(flow, body);
            }
            catch (Exception) { }
            finally
            {
                await s.RunAsync(flow, "a wait b");
            }

            await s.RunAsync(flow, "next");
        });

        Assert.Equal($"Cancelled {done} a b", await s.CancelAsync());
    }

    [Theory]
    [InlineData("step", "slow", "slow")]
    [InlineData("step", "x wait", "x")]
    [InlineData("call", "slow", "slow")]
    [InlineData("call", "x wait", "x")]
    public async Task A_branch_that_swallows_stops_beside_a_branch_that_throws(
        string kind,
        string body,
        string done
    )
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            async Task OrderAsync()
            {
                try
                {
                    await s.RunAsync(flow, body);
                }
                catch (Exception) { }

                await s.RunAsync(flow, "charge");
            }

            await Task.WhenAll(OrderAsync(), flow.WaitForEvent("never"));
        });

        Assert.Equal($"Cancelled {done}", await s.CancelAsync());
    }

    [Theory]
    [InlineData("step")]
    [InlineData("call")]
    public async Task A_handler_can_use_the_steps_of_the_normal_path(string kind)
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            try
            {
                await s.RunAsync(flow, "wait");
                await s.RunAsync(flow, "a b");
            }
            catch (OperationCanceledException)
            {
                await s.RunAsync(flow, "a b");
            }

            await s.RunAsync(flow, "next");
        });

        Assert.Equal("Cancelled a b", await s.CancelAsync());
    }

    [DeepRunFact]
    [Alone]
    public async Task An_endless_loop_ends_and_is_compensated()
    {
        await using var s = new ScriptedFlow();
        await s.StartAsync(async flow =>
        {
            flow.OnFailure(() => s.RunAsync(flow, "undo"));
            while (true)
            {
                try
                {
                    await flow.Sleep(Second * 9);
                }
                catch (Exception)
                {
                    try
                    {
                        await s.RunAsync(flow, "log");
                    }
                    catch (Exception) { }
                }
            }
        });

        Assert.Equal("Cancelled log undo", await s.CancelAsync());
    }

    [Theory]
    [InlineData("step", "slow", "slow")]
    [InlineData("step", "x wait", "x")]
    [InlineData("call", "slow", "slow")]
    [InlineData("call", "x wait", "x")]
    public async Task Reading_the_token_lets_no_branch_continue(
        string kind,
        string body,
        string done
    )
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            flow.CancellationToken.ThrowIfCancellationRequested();
            using var gate = new SemaphoreSlim(2);
            async Task SendAsync(int number)
            {
                await gate.WaitAsync();
                try
                {
                    await s.RunAsync(flow, body);
                }
                finally
                {
                    gate.Release();
                }
            }

            await Task.WhenAll(Enumerable.Range(0, 10).Select(SendAsync));
        });

        Assert.Equal($"Cancelled {done} {done}", await s.CancelAsync());
    }

    [Theory]
    [InlineData("step")]
    [InlineData("call")]
    public async Task A_finally_block_that_waits_continues(string kind)
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            try
            {
                await s.RunAsync(flow, "x");
            }
            finally
            {
                await s.RunAsync(flow, "stop wait check");
                await flow.WaitForEvent("stopped", Second);
                await s.RunAsync(flow, "free");
            }

            await s.RunAsync(flow, "next");
        });

        Assert.Equal("Cancelled x stop check free", await s.CancelAsync());
    }

    [Theory]
    [InlineData("step", "slow", "slow")]
    [InlineData("step", "x wait", "x")]
    [InlineData("call", "slow", "slow")]
    [InlineData("call", "x wait", "x")]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task A_catch_block_that_rethrows_continues(string kind, string body, string done)
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            try
            {
                await flow.Step("pay", Task () => throw new StepFailedException("No."));
            }
            catch (StepFailedException)
            {
                await s.RunAsync(flow, body);
                await s.RunAsync(flow, "a b");
                throw;
            }
        });

        Assert.Equal($"Failed {done} a b", await s.CancelAsync());
    }

    [Theory]
    [InlineData("step", "slow", "slow")]
    [InlineData("step", "x wait", "x")]
    [InlineData("call", "slow", "slow")]
    [InlineData("call", "x wait", "x")]
    public async Task A_fallback_stops(string kind, string body, string done)
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            try
            {
                await flow.Step("pay", Task () => throw new StepFailedException("No."));
            }
            catch (StepFailedException)
            {
                await s.RunAsync(flow, body);
                await s.RunAsync(flow, "next");
            }
        });

        Assert.Equal($"Cancelled {done}", await s.CancelAsync());
    }

    [Theory]
    [InlineData("step", "slow", "slow")]
    [InlineData("step", "x wait", "x")]
    [InlineData("call", "slow", "slow")]
    [InlineData("call", "x wait", "x")]
    public async Task Only_cleanup_starts_detached_workflows(string kind, string body, string done)
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            try
            {
                await s.RunAsync(flow, body);
                flow.StartDetached("other/script", "ship");
            }
            finally
            {
                flow.StartDetached("other/script", "free");
                await s.RunAsync(flow, "wait");
            }
        });

        Assert.Equal($"Cancelled {done} free", await s.CancelAsync());
    }

    [Theory]
    [InlineData("step", "slow", "slow")]
    [InlineData("step", "x wait", "x")]
    [InlineData("call", "slow", "slow")]
    [InlineData("call", "x wait", "x")]
    public async Task A_finally_block_without_await_starts_a_detached_workflow(
        string kind,
        string body,
        string done
    )
    {
        await using var s = new ScriptedFlow(kind);
        await s.StartAsync(async flow =>
        {
            try
            {
                await s.RunAsync(flow, body);
            }
            finally
            {
                flow.StartDetached("other/script", "free");
            }

            flow.StartDetached("other/script", "ship");
        });

        Assert.Equal($"Cancelled {done} free", await s.CancelAsync());
    }

    [Theory]
    [InlineData("Cancelled")]
    [InlineData("Terminated")]
    public async Task Work_from_before_ContinueAsNew_stops(string end)
    {
        await using var s = new ScriptedFlow();
        DateTimeOffset? start = null;
        await s.StartAsync(async flow =>
        {
            if (flow.Now == (start ??= flow.Now))
            {
                _ = flow.Call("other/script", "wait ship");
                _ = Task.WhenAll(Enumerable.Range(0, 5).Select(_ => flow.Call("other/limited")));
            }

            await flow.Sleep(Second);
            flow.ContinueAsNew("");
        });

        await s.Flow.AdvanceAsync(Second * 3);
        await (
            end == "Cancelled"
                ? s.Flow.Workflows.CancelAsync(FlowHost.Function, "1")
                : s.Flow.Workflows.TerminateAsync(FlowHost.Function, "1")
        );
        await s.Flow.AdvanceAsync(TimeSpan.FromDays(3));

        Assert.Equal($"{end} limited limited", await s.EndAsync());
    }
}
