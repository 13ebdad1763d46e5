using Waverless.Flow;
using Waverless.Workflows;
using static Waverless.Testing.Workflows.FlowHost;

namespace Waverless.Testing.Workflows.Mail;

/// <summary>Events that a run has not read when it is stopped or retried.</summary>
[ExpectsLog(LogId.EventsUnread, LogId.DeadLetter)]
public sealed class RetriedEventTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public async Task An_event_that_corrected_code_has_read_in_an_earlier_run_is_not_unread()
    {
        await using var flow = await StartAsync(
            async (context, _) => $"{await context.WaitForEvent<int>("pay")}",
            start: RunStart.Scoped
        );
        await flow.RaiseAsync(await flow.BeginAsync(id: "1"), "pay", "much");

        flow.Code = async (context, _) => $"{await context.WaitForEvent<string>("pay")}";
        await flow.Workflows.RetryAsync(Function, "1", 0);
        await flow.Host.RunUntilIdleAsync();

        Assert.Equal("\"much\"", await flow.ResultAsync("1"));
        Assert.Empty((await flow.FindAsync("1")).UnreadEvents);
    }

    [Theory]
    [InlineData(RunStart.Strict, false)]
    [InlineData(RunStart.Strict, true)]
    [InlineData(RunStart.Current, true)]
    public async Task An_unreadable_event_that_precedes_its_wait_is_reported(
        RunStart start,
        bool terminates
    )
    {
        await using var flow = await StartAsync(
            async (context, _) =>
            {
                await context.Sleep(Hour);
                return $"{await context.WaitForEvent<int?>("pay", 5 * Hour)}";
            },
            start: start
        );
        var id = await flow.BeginAsync();
        await flow.RaiseAsync(id, "pay", "much");
        await flow.AdvanceAsync(2 * Hour);

        await (terminates ? flow.Workflows.TerminateAsync(Function, id) : default);
        await flow.AdvanceAsync(5 * Hour);

        var status = await flow.FindAsync(id);
        Assert.Equal((true, 1), (status.HasEnded, status.UnreadEvents["pay"]));
    }

    [Fact]
    [ExpectsLog(LogId.DeadLetter)]
    public async Task A_retry_adds_no_second_dead_letter_for_the_starting_event()
    {
        await using var flow = await StartAsync((_, input) => Task.FromResult(input));
        await flow.Workflows.StartOrRaiseAsync(Function, "1", "", "pay", 5);
        await Assert.ThrowsAsync<FailedEventsException>(() => flow.Host.RunUntilIdleAsync());

        flow.Code = (_, _) => Task.FromResult("again");
        await flow.Workflows.RetryAsync(Function, "1", 0);
        await flow.Host.RunUntilIdleAsync();

        Assert.Equal("\"again\"", await flow.ResultAsync("1"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_run_that_was_stopped_before_its_code_can_be_retried_only_if_it_was_due(
        bool isDue
    )
    {
        await using var flow = await StartAsync(
            async (context, input) => input + await context.WaitForEvent<string>("e")
        );
        await flow.Workflows.StartAsync(
            Function,
            "a",
            new WorkflowOptions { Id = "1", Delay = Hour }
        );
        await flow.RaiseAsync("1", "e", "b");
        await flow.Host.Flow.PauseAsync(FlowTarget.ForApp("app"));
        await flow.AdvanceAsync(isDue ? 2 * Hour : Hour / 2);
        await flow.Workflows.CancelAsync(Function, "1");
        await flow.AdvanceAsync(2 * Hour);
        await flow.Host.Flow.ResumeAsync(FlowTarget.ForApp("app"));
        await flow.Host.RunUntilIdleAsync();
        Assert.Equal(1, (await flow.FindAsync("1")).UnreadEvents["e"]);

        Assert.Equal(isDue, await flow.Workflows.RetryAsync(Function, "1", 0, "\"z\""u8.ToArray()));
        await flow.Host.RunUntilIdleAsync();

        Assert.Equal(isDue ? "\"zb\"" : null, (await flow.FindAsync("1")).Result?.Text);
    }

    [Fact]
    public async Task Options_or_bytes_in_place_of_typed_data_are_refused()
    {
        await using var flow = await StartAsync((_, input) => Task.FromResult(input));

        await Assert.ThrowsAsync<ArgumentException>(
            "data",
            async () =>
                await flow.Workflows.StartOrRaiseAsync(
                    Function,
                    "1",
                    "",
                    "tick",
                    new WorkflowOptions()
                )
        );
        await Assert.ThrowsAsync<ArgumentException>(async () =>
            await flow.Workflows.StartOrRaiseAsync(Function, "1", "", "tick", "1"u8.ToArray())
        );
    }
}
