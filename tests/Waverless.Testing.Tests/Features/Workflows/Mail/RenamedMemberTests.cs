using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Functions;
using Waverless.Invocations;
using Waverless.Workflows;
using static Waverless.Testing.Workflows.FlowHost;

#pragma warning disable WVL026 // The workflows call methods of the test.

namespace Waverless.Testing.Workflows.Mail;

/// <summary>A workflow waits for code that can read a value with a renamed member.</summary>
[ExpectsLog(LogId.WorkflowStuck)]
public sealed class RenamedMemberTests
{
    private const string Id = "one";
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private int _tries;
    private int _undone;

    private interface IPaid
    {
        int Total { get; }
    }

    public static MatrixTheoryData<RunStart, bool> Arrivals =>
        new([RunStart.Current, RunStart.Scoped, RunStart.Strict], [false, true]);

    [Theory]
    [MemberData(nameof(Arrivals))]
    public async Task An_event_holds_the_run_beyond_its_timeout(RunStart start, bool isEarly)
    {
        await using var flow = await StartAsync(AwaitPaymentAsync<Renamed>, start: start);
        await PayAsync(flow, isEarly);

        var held = await flow.FindAsync(Id);
        Assert.Equal(WorkflowState.NeedsAttention, held.State);
        Assert.Contains("the event 'paid'", held.Error);

        flow.Code = AwaitPaymentAsync<Declared>;
        await flow.Workflows.RetryAsync(Function, Id);
        await flow.AdvanceAsync(Hour);

        Assert.Equal("\"80\"", await flow.ResultAsync(Id));
        Assert.Equal(0, await CountLettersAsync(flow));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [ExpectsLog(LogId.DeadLetter, LogId.EventsUnread, LogId.StepsRefused)]
    public async Task The_end_of_a_held_run_makes_the_event_a_dead_letter(
        bool isEarly,
        bool cancels
    )
    {
        await using var flow = await StartAsync(AwaitPaymentAsync<Renamed>);
        await PayAsync(flow, isEarly);

        await (
            cancels
                ? flow.Workflows.CancelAsync(Function, Id)
                : flow.Workflows.TerminateAsync(Function, Id)
        );
        await flow.AdvanceAsync(Hour);

        Assert.Equal(
            (cancels ? WorkflowState.Cancelled : WorkflowState.Terminated, 1),
            ((await flow.FindAsync(Id)).State, await CountLettersAsync(flow))
        );
    }

    [Fact]
    [ExpectsLog(LogId.DeadLetter, LogId.EventsUnread)]
    public async Task A_run_from_before_2_0_still_skips_an_event_that_lacks_a_required_member()
    {
        await using var flow = await StartAsync(AwaitPaymentAsync<Strict>, start: RunStart.Scoped);

        await PayAsync(flow, isEarly: false);

        Assert.Equal("\"unpaid\"", await flow.ResultAsync(Id));
    }

    [Fact]
    [ExpectsLog(LogId.DeadLetter, LogId.EventsUnread)]
    public async Task An_event_with_the_mark_of_the_management_api_becomes_a_dead_letter()
    {
        await using var flow = await StartAsync(AwaitPaymentAsync<Renamed>);
        await flow.BeginAsync(id: Id);

        foreach (var json in new[] { """{"totl":7}""", """{"total":80}""" })
        {
            var marked = Encoding.UTF8.GetBytes(json + "\n\r\t\n");
            await flow.Workflows.RaiseEventAsync(
                Function,
                Id,
                "paid",
                new ReadOnlyMemory<byte>(marked)
            );
        }

        await flow.AdvanceAsync(2 * Hour);

        Assert.Equal(("\"80\"", 1), (await flow.ResultAsync(Id), await CountLettersAsync(flow)));
    }

    [Fact]
    public async Task A_replay_applies_exactly_the_requests_that_were_not_refused()
    {
        await using var flow = await StartAsync(SumAsync<Renamed>);
        await flow.BeginAsync(id: Id);
        await Assert.ThrowsAsync<WorkflowRequestFailedException>(() => AskAsync(new Paid(1)));
        Assert.Equal(10, await AskAsync(new Renamed(10)));

        flow.Code = SumAsync<Paid>;
        await flow.RaiseAsync(Id, "wake");
        Assert.Contains("the request 'add'", (await flow.FindAsync(Id)).Error);

        flow.Code = SumAsync<Declared>;
        await flow.Workflows.RetryAsync(Function, Id);
        Assert.Equal(110, await AskAsync(new Renamed(100)));

        Task<int> AskAsync(object data) =>
            flow.Workflows.RequestReplyAsync<int>(Function, Id, "add", data).AsTask();

        static async Task<string> SumAsync<T>(WorkflowContext flow, string input)
            where T : IPaid
        {
            for (var sum = 0; sum < 1_000; )
            {
                using var request = await flow.WaitForRequest<T>("add");
                sum += request.Data.Total;
                request.Reply(sum);
            }

            return input;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(LogId.StepRetried, LogId.DeadLetter, LogId.EventsUnread)]
    public async Task A_step_holds_the_run_until_a_retry_and_uses_no_attempt(bool cancels)
    {
        await using var flow = await StartAsync(ReadInStepAsync<Renamed>);
        await flow.BeginAsync(id: Id);
        await flow.RaiseAsync(Id, "go");
        await flow.AdvanceAsync(5 * Hour);

        var held = await flow.FindAsync(Id);
        Assert.Equal((WorkflowState.NeedsAttention, 1), (held.State, _tries));
        Assert.Contains("The step 'read' cannot read", held.Error);

        if (cancels)
        {
            await flow.Workflows.CancelAsync(Function, Id);
        }
        else
        {
            flow.Code = ReadInStepAsync<Declared>;
            await flow.Workflows.RetryAsync(Function, Id);
        }

        await flow.AdvanceAsync(Hour);
        Assert.Equal(
            cancels ? (WorkflowState.Cancelled, 1, 1) : (WorkflowState.Succeeded, 2, 0),
            ((await flow.FindAsync(Id)).State, _tries, _undone)
        );

        async Task<string> ReadInStepAsync<T>(WorkflowContext context, string input)
            where T : IPaid
        {
            context.OnFailure(() => context.Step("undo", CountUndoAsync));
            await context.Step("read", _ => ReadAsync<T>(), new StepOptions { Attempts = 1 });
            await context.WaitForEvent("go");
            return input;
        }
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task A_run_that_cannot_read_a_result_can_be_cancelled()
    {
        await using var flow = await StartAsync(
            async (context, _) =>
            {
                context.OnFailure(() => context.Step("undo", CountUndoAsync));
                return $"{await context.Call<Renamed>("quote", 0)}";
            },
            waverless => waverless.AddFunction("app/quote", (int _) => new Paid(80), f => f.Rpc())
        );
        await flow.BeginAsync(id: Id);
        Assert.Equal(WorkflowState.NeedsAttention, (await flow.FindAsync(Id)).State);

        await flow.Workflows.CancelAsync(Function, Id);
        await flow.AdvanceAsync(Hour);

        Assert.Equal((WorkflowState.Cancelled, 1), ((await flow.FindAsync(Id)).State, _undone));
    }

    private Task<int> ReadAsync<T>()
        where T : IPaid
    {
        _tries++;
        var response = InvocationResult.Completed(
            """{"amount":80}"""u8.ToArray(),
            "application/json"
        );
        return Task.FromResult(response.ReadJson<T>()!.Total);
    }

    private Task CountUndoAsync() => Task.FromResult(++_undone);

    private static async Task<string> AwaitPaymentAsync<T>(WorkflowContext flow, string input)
        where T : class, IPaid
    {
        await flow.Sleep(Hour);
        return await flow.WaitForEvent<T>("paid", 2 * Hour) is { } paid
            ? $"{paid.Total}"
            : "unpaid";
    }

    private static async Task PayAsync(FlowHost flow, bool isEarly)
    {
        await flow.BeginAsync(id: Id);
        await flow.AdvanceAsync(isEarly ? Hour / 2 : 2 * Hour);
        await flow.Workflows.RaiseEventAsync(Function, Id, "paid", new Paid(80));
        await flow.AdvanceAsync(5 * Hour);
    }

    private static async Task<int> CountLettersAsync(FlowHost flow) =>
        (await flow.Host.DeadLetters.ListAsync(new() { App = "app" })).Letters.Count;

    private sealed record Paid(int Amount) : IPaid
    {
        int IPaid.Total => Amount;
    }

    private sealed record Renamed(int Total) : IPaid;

    [FormerMember("Amount", nameof(Total))]
    private sealed record Declared(int Total) : IPaid;

    private sealed record Strict : IPaid
    {
        public required int Total { get; init; }
    }
}
