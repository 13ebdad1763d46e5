using Microsoft.Extensions.DependencyInjection;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>Waits that end early, never, or at once.</summary>
public sealed class WorkflowWaitTests
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("event")]
    [InlineData("cancel")]
    [InlineData("terminate")]
    public async Task Timeouts_of_ended_waits_do_not_count_against_the_delayed_message_limit(
        string how
    )
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) => await context.WaitForEvent<string>("go", 7 * Day) ?? "late",
            waverless => waverless.Configure(options => options.DelayedMessagesMax = 4)
        );

        for (var round = 0; round < 30; round++)
        {
            var id = await flow.BeginAsync();
            Assert.StartsWith(
                "wait for the event",
                Assert.Single((await flow.FindAsync(id)).WaitsFor),
                StringComparison.Ordinal
            );
            await (
                how == "event"
                    ? flow.Workflows.RaiseEventAsync(FlowHost.Function, id, "go", "now", Ct)
                : how == "cancel" ? flow.Workflows.CancelAsync(FlowHost.Function, id, Ct)
                : flow.Workflows.TerminateAsync(FlowHost.Function, id, null, Ct)
            );
            await flow.Host.RunUntilIdleAsync(Ct);
            Assert.True((await flow.FindAsync(id)).HasEnded);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_abandoned_wait_does_not_consume_the_next_event(bool isRace)
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                if (isRace)
                {
                    Assert.Equal(
                        1,
                        await context.Race(
                            async () => await context.WaitForEvent("go"),
                            () => context.Sleep(Day)
                        )
                    );
                }
                else
                {
                    using var enough = new CancellationTokenSource();
                    await Task.WhenAny(
                        context.TryWaitForEvent<string>("go", null, enough.Token),
                        context.Sleep(Day, enough.Token)
                    );
                    enough.Cancel();
                }

                await context.Sleep(Day);
                return (await context.WaitForEvent<string>("go"))!;
            }
        );
        var id = await flow.BeginAsync();

        await flow.AdvanceAsync(1.5 * Day);
        await flow.RaiseAsync(id, "go", "kept");
        await flow.AdvanceAsync(Day);

        Assert.Equal("\"kept\"", await flow.ResultAsync(id));
    }

    [Fact]
    public async Task A_race_cancels_the_child_and_the_later_steps_of_a_loser()
    {
        var paid = 0;
        await using var flow = await FlowHost.StartAsync(
            async (context, input) =>
            {
                Task PayAsync() => context.Step("pay", () => Task.FromResult(++paid));
                if (input == "child")
                {
                    await context.Sleep(2 * Day);
                    await PayAsync();
                    return "";
                }

                var winner = await context.Race(
                    () => context.Call("flow", "child"),
                    async () =>
                    {
                        await context.Sleep(2 * Day);
                        await PayAsync();
                    },
                    () => context.Sleep(Day)
                );
                await context.Sleep(3 * Day);
                return $"{winner}";
            }
        );
        var id = await flow.BeginAsync();

        await flow.AdvanceAsync(5 * Day);

        Assert.Equal(("\"2\"", 0), (await flow.ResultAsync(id), paid));
    }

    [Fact]
    public async Task A_timeout_differs_from_an_event_with_the_default_value()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
                $"{await context.TryWaitForEvent<int>("n", Day)} "
                + await context.TryWaitForEvent<int>("n", Day)
        );
        var id = await flow.BeginAsync();

        await flow.Workflows.RaiseEventAsync(FlowHost.Function, id, "n", 0, Ct);
        await flow.AdvanceAsync(2 * Day);

        Assert.Equal("\"(True, 0) (False, 0)\"", await flow.ResultAsync(id));
    }

    [Fact]
    public async Task A_negative_wait_ends_immediately_and_an_infinite_wait_never_times_out()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                await context.Sleep(-Day);
                await context.SleepUntil(context.Now.AddMilliseconds(-1));
                await context.WaitForEvent("past", -Day);
                var never = Timeout.InfiniteTimeSpan;
                var winner = await context.Race(
                    () => context.Sleep(never),
                    () => context.WaitForEvent("go", never)
                );
                return $"{winner}";
            }
        );
        var id = await flow.BeginAsync();

        await flow.AdvanceAsync(Day);
        await flow.RaiseAsync(id, "go");

        Assert.Equal("\"1\"", await flow.ResultAsync(id));
    }
}
