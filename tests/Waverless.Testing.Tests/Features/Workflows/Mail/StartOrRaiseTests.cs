using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Flow;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

public sealed class StartOrRaiseTests
{
    private const string Function = FlowHost.Function;

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly ConcurrentQueue<string> _read = [];

    private string Read => string.Join(' ', _read);

    [Theory]
    [InlineData("plain", 3)]
    [InlineData("keys", 4)]
    [InlineData("tenants", 5)]
    [ExpectsLog(LogId.EventFailed)]
    public async Task Runs_that_keep_ending_read_every_event_in_order(string layout, int seed)
    {
        var (random, key) = (new Random(seed), layout == "keys" ? "acme" : null);
        var options = new WorkflowOptions
        {
            Id = "1",
            RestartIfEnded = true,
            PartitionKey = key,
        };
        await using var flow = await FlowHost.StartAsync(
            async (context, input) =>
            {
                var left = 1 + (int.Parse(input) % 3);
                while (left-- > 0 && await context.WaitForEvent<string>("e", Hour) is { } item)
                {
                    await NoteAsync(context, item);
                }

                await (input[^1] < '5' ? context.Sleep(Hour) : context.Call("upper", ""));
                if (input[^1] == '3')
                {
                    context.ContinueAsNew("0");
                }

                return "";
            },
            waverless =>
                Arrange(waverless, layout)
                    .AddFunction(
                        "app/send0",
                        (FunctionContext context, string item) =>
                            context.StartOrRaiseWorkflowAsync(
                                "flow",
                                "1",
                                item,
                                "e",
                                item,
                                options
                            ),
                        f => f.Rpc().Sends(Function)
                    )
                    .AddFunction(
                        "app/send1",
                        (IWorkflows workflows, string item) =>
                            workflows.StartOrRaiseAsync(Function, "1", item, "e", item, options),
                        f => f.Rpc().Sends(Function)
                    )
                    .AddFunction(
                        "app/send2",
                        async (IWorkflows workflows, string item) =>
                        {
                            await workflows.StartAsync(Function, item, options);
                            Assert.True(await workflows.RaiseEventAsync(Function, "1", "e", item));
                        },
                        f => f.Rpc().Sends(Function)
                    )
        );
        using var scope = layout == "tenants" ? TenantScope.Begin("acme") : null;

        for (var item = 0; item < 40; item++)
        {
            var sender = random.Next(-1, 3);
            await (
                sender < 0
                    ? SendAsync(flow, $"{item}", options)
                    : flow.Host.Invoke($"app/send{sender}", $"{item}")
            );
            if (random.Next(4) == 0)
            {
                flow.Host.Faults.CrashBeforeCommit(Function);
                await flow.AdvanceAsync(random.Next(1, 5) * Hour);
            }
        }

        await flow.AdvanceAsync(100 * Hour);
        Assert.Equal(string.Join(' ', Enumerable.Range(0, 40)), Read);
        Assert.Equal(WorkflowState.Succeeded, (await flow.FindAsync("1")).State);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task The_next_run_has_the_input_of_the_oldest_unread_event(bool fails)
    {
        await using var flow = await StartAsync();
        flow.Code = async (context, input) =>
            await ReadOneAsync(context, input) is var result && fails
                ? throw new StepFailedException("no")
                : result;

        await SendAsync(flow, "a b c");
        await flow.AdvanceAsync(5 * Hour);

        Assert.Equal("a:a b:b c:c", Read);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(LogId.EventsUnread, LogId.DeadLetter)]
    public async Task A_stop_keeps_only_the_events_before_it_from_starting_a_run(bool terminates)
    {
        await using var flow = await StartAsync();
        await SendAsync(flow, "a b");
        await flow.Host.RunUntilIdleAsync();

        await (
            terminates
                ? flow.Workflows.TerminateAsync(Function, "1")
                : flow.Workflows.CancelAsync(Function, "1")
        );
        await SendAsync(flow, "c d");
        await flow.AdvanceAsync(5 * Hour);

        Assert.Equal("a:a c:c d:d", Read);
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task A_held_run_keeps_its_events_until_the_code_is_fixed()
    {
        await using var flow = await StartAsync();
        flow.Code = (_, _) => throw new InvalidOperationException("bug");
        await SendAsync(flow, "a b");
        await flow.Host.RunUntilIdleAsync().AllowFailedWorkflowsAsync();
        Assert.Equal(WorkflowState.NeedsAttention, (await flow.FindAsync("1")).State);

        flow.Code = ReadOneAsync;
        await flow.AdvanceAsync(5 * Hour);

        Assert.Equal("a:a b:b", Read);
    }

    [Fact]
    public async Task A_delayed_run_keeps_its_delay_and_its_input()
    {
        await using var flow = await StartAsync();
        await flow.Workflows.StartAsync(
            Function,
            "own",
            new WorkflowOptions { Id = "1", Delay = Hour }
        );

        await SendAsync(flow, "a b");
        await flow.Host.RunUntilIdleAsync();
        Assert.Empty(_read);
        await flow.AdvanceAsync(5 * Hour);

        Assert.Equal("own:a b:b", Read);
    }

    [Theory]
    [InlineData("plain")]
    [InlineData("keys")]
    [InlineData("tenants")]
    [ExpectsLog(LogId.EventsUnread, LogId.DeadLetter)]
    public async Task An_event_that_its_own_run_ignores_becomes_a_dead_letter(string layout)
    {
        await using var flow = await StartAsync(layout);
        using var scope = layout == "tenants" ? TenantScope.Begin("acme") : null;
        flow.Code = (context, input) => context.Call<string>("upper", input)!;

        await SendAsync(flow, "a b", new() { PartitionKey = layout == "keys" ? "acme" : null });
        var failure = await Assert.ThrowsAsync<FailedEventsException>(() =>
            flow.Host.RunUntilIdleAsync()
        );
        Assert.Equal(2, flow.Host.Invocations.Of("app/upper").Count);
        Assert.All(failure.DeadLetters, letter => Assert.DoesNotContain("event/", $"{letter.Key}"));

        flow.Code = ReadOneAsync;
        await flow.Host.DeadLetters.ReplayAllAsync(new() { App = "app" });
        await flow.AdvanceAsync(5 * Hour);
        Assert.Equal(["a:a", "b:b"], _read.Order());
    }

    [Fact]
    public async Task Each_event_after_a_restart_in_one_transaction_reaches_a_run()
    {
        await using var flow = await StartAsync();

        await flow.Host.Invoke("app/send", "restart a b c");
        await flow.AdvanceAsync(5 * Hour);

        Assert.Equal("new:a new:b new:c", Read);
        Assert.True((await flow.FindAsync("1")).HasEnded);
    }

    [Theory]
    [InlineData("plain")]
    [InlineData("keys")]
    [ExpectsLog(LogId.EventLate, LogId.DeadLetter)]
    public async Task The_order_of_commits_decides_which_run_gets_an_event(string layout)
    {
        await using var flow = await StartAsync(layout);
        await flow.Host.Flow.PauseAsync(FlowTarget.ForFunction(Function));

        await flow.Host.Invoke("app/send", "before");
        await flow.Workflows.StartAsync(
            Function,
            "x",
            new WorkflowOptions { Id = "1", PartitionKey = layout == "keys" ? "acme" : null }
        );
        await flow.Host.Invoke("app/send", "after");
        await flow.Host.Flow.ResumeAsync(FlowTarget.ForFunction(Function));
        await flow.Host.RunUntilIdleAsync().AllowUndeliveredEventsAsync();

        Assert.Equal("x:after", Read);
    }

    [Theory]
    [InlineData(-1, "\"a\"")]
    [InlineData(1, "\"timeout\"")]
    [ExpectsLog(LogId.EventLate, LogId.EventsUnread, LogId.DeadLetter)]
    public async Task An_event_wins_only_if_it_was_sent_before_the_timeout(
        int offsetMs,
        string expected
    )
    {
        await using var flow = await StartAsync();
        flow.Code = async (context, _) =>
            await context.WaitForEvent<string>("e", Hour) ?? "timeout";
        await flow.BeginAsync(id: "1");
        await flow.Host.Flow.PauseAsync(FlowTarget.ForFunction(Function));

        await flow.AdvanceAsync(Hour + TimeSpan.FromMilliseconds(offsetMs));
        await flow.Host.Invoke("app/send", "a");
        await flow.AdvanceAsync(TimeSpan.FromMilliseconds(5));
        await flow.Host.Flow.ResumeAsync(FlowTarget.ForFunction(Function));
        await flow.Host.RunUntilIdleAsync().AllowUndeliveredEventsAsync();

        Assert.Equal(expected, await flow.ResultAsync("1"));
    }

    [Fact]
    public async Task A_delay_another_key_and_too_much_data_are_refused()
    {
        await using var flow = await StartAsync("keys");
        var (acme, largest) = (
            new WorkflowOptions { PartitionKey = "acme" },
            new string('x', MessageLimits.PayloadBytesMax - 2)
        );
        await SendAsync(flow, largest, acme);

        await Assert.ThrowsAsync<ArgumentException>(() =>
            SendAsync(flow, "a", acme with { Delay = Hour })
        );
        await Assert.ThrowsAsync<ArgumentException>(() =>
            SendAsync(flow, "a", new() { PartitionKey = "other" })
        );
        await Assert.ThrowsAsync<KvWriteException>(async () =>
            await flow.Workflows.StartOrRaiseAsync(Function, "1", "", "e", largest + "x", acme)
        );
        await flow.Host.RunUntilIdleAsync();
        Assert.Equal((2 * largest.Length) + 1, Read.Length);
    }

    [Fact]
    public async Task The_status_lists_a_limited_number_of_names()
    {
        await using var flow = await StartAsync();
        await flow.BeginAsync(id: "1");

        for (var name = 0; name < 23; name++)
        {
            await flow.RaiseAsync("1", $"{name}");
        }

        var unread = (await flow.FindAsync("1")).UnreadEvents;
        Assert.Equal((21, 3), (unread.Count, unread["/others"]));
    }

    private static IWaverlessBuilder Arrange(IWaverlessBuilder waverless, string layout) =>
        (
            layout switch
            {
                "keys" => waverless.AddFunction(
                    "app/keyed",
                    (string shop) => shop,
                    f => f.Rpc().PartitionBy("shop").Reads("own_{shop}")
                ),
                "tenants" => waverless.UseTenants(_ => { }),
                _ => waverless,
            }
        ).ConfigureApp("app", app => app.Partitions(layout == "plain" ? 1 : 8));

    private static async Task SendAsync(
        FlowHost flow,
        string items,
        WorkflowOptions? options = null
    )
    {
        foreach (var item in items.Split(' '))
        {
            await flow.Workflows.StartOrRaiseAsync(Function, "1", item, "e", item, options);
        }
    }

    private static async Task SendTogetherAsync(FunctionContext context, string items)
    {
        foreach (var item in items.Split(' '))
        {
            if (item == "restart")
            {
                await context.StartWorkflowAsync(
                    "flow",
                    "new",
                    new WorkflowOptions { Id = "1", RestartIfEnded = true }
                );
            }
            else
            {
                await context.RaiseWorkflowEventAsync("flow", "1", "e", item);
            }
        }
    }

    private Task<FlowHost> StartAsync(string layout = "plain") =>
        FlowHost.StartAsync(
            ReadOneAsync,
            waverless =>
                Arrange(waverless, layout)
                    .AddFunction("app/send", SendTogetherAsync, f => f.Rpc().Sends(Function))
        );

    private async Task<string> ReadOneAsync(WorkflowContext context, string input)
    {
        context.OnFailure(() => context.Sleep(Hour / 4));
        await NoteAsync(context, $"{input}:{await context.WaitForEvent<string>("e")}");
        await context.Sleep(Hour);
        return input;
    }

    // A crash can repeat the last step.
    private Task NoteAsync(WorkflowContext context, string text) =>
        context.Step(
            "note",
            () =>
            {
                if (_read.LastOrDefault() != text)
                {
                    _read.Enqueue(text);
                }

                return Task.CompletedTask;
            }
        );
}
