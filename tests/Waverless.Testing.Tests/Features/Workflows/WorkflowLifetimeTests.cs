using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>Starting, restarting and ending workflows, and what they do only once.</summary>
public sealed class WorkflowLifetimeTests
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private readonly List<string> _log = [];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Terminating_ends_children_and_grandchildren_but_no_detached_workflow()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, input) =>
            {
                if (input == "parent")
                {
                    context.StartDetached("flow", "detached");
                }

                await (
                    input is "parent" or "child"
                        ? context.Call("flow", input == "parent" ? "child" : "grandchild")
                        : context.Sleep(Day)
                );
                await context.Step("note", async () => _log.Add(await Task.FromResult(input)));
                return "";
            }
        );
        var id = await flow.BeginAsync("parent");

        await flow.Workflows.TerminateAsync(FlowHost.Function, id, null, Ct);
        await flow.AdvanceAsync(2 * Day);

        Assert.Equal(["detached"], _log);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_workflow_id_is_reused_only_with_RestartIfEnded_after_the_run_has_ended(
        bool isFromHost
    )
    {
        var again = new WorkflowOptions { Id = "7", RestartIfEnded = true };
        await using var flow = await FlowHost.StartAsync(
            async (context, input) =>
                $"{input} {await context.WaitForEvent<string>("go", Day)} {context.NewGuid()}",
            waverless =>
                waverless.AddFunction(
                    "app/again",
                    (string input, FunctionContext context) =>
                        context.StartWorkflowAsync(FlowHost.Function, input, again),
                    f => f.Rpc().Sends(FlowHost.Function)
                )
        );
        Assert.True(await flow.Workflows.TryStartAsync(FlowHost.Function, "first", again, Ct));
        Assert.False(await flow.Workflows.TryStartAsync(FlowHost.Function, "early", again, Ct));
        await flow.RaiseAsync("7", "go", "a");
        var first = await flow.ResultAsync("7");
        Assert.False(
            await flow.Workflows.TryStartAsync(
                FlowHost.Function,
                "plain",
                new WorkflowOptions { Id = "7" },
                Ct
            )
        );

        if (isFromHost)
        {
            Assert.True(await flow.Workflows.TryStartAsync(FlowHost.Function, "second", again, Ct));
            Assert.False((await flow.FindAsync("7")).HasEnded);
        }
        else
        {
            await flow.Host.Invoke("app/again", "second", Ct);
        }

        await flow.Host.RunUntilIdleAsync(Ct);
        await flow.RaiseAsync("7", "go", "b");

        var second = await flow.ResultAsync("7");
        Assert.Equal(("\"first a", "\"second b"), (first[..8], second[..9]));
        Assert.NotEqual(first[^20..], second[^20..]);
    }

    [Fact]
    public async Task A_function_cancels_a_workflow()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) => $"{await context.WaitForEvent("never")}",
            waverless =>
                waverless.AddFunction(
                    "app/stop",
                    (string id, FunctionContext context) =>
                        context.CancelWorkflowAsync(FlowHost.Function, id),
                    f => f.Rpc().Sends(FlowHost.Function)
                )
        );
        var id = await flow.BeginAsync();

        await flow.Host.Invoke("app/stop", id, Ct);
        await flow.Host.RunUntilIdleAsync(Ct);

        Assert.Equal(WorkflowState.Cancelled, (await flow.FindAsync(id)).State);
    }

    [Fact]
    public async Task Each_line_is_logged_once_and_a_singleton_does_not_cause_replays()
    {
        var runs = 0;
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                runs++;
                context.Services.GetRequiredService<ILogger<FlowHost>>();
                for (var call = 0; call < 100; call++)
                {
                    context.Logger.Log(
                        LogLevel.Information,
                        default,
                        call,
                        null,
                        static (number, _) => $"{number}"
                    );
                    await context.Call("upper", "a");
                }

                return "";
            },
            waverless => waverless.Services.AddSingleton<ILoggerProvider>(new Lines(_log))
        );

        await flow.ResultAsync(await flow.BeginAsync());

        Assert.Equal(Enumerable.Range(0, 100).Select(call => $"{call}"), _log);
        Assert.InRange(runs, 1, 20);
    }

    [Fact]
    public async Task ContinueAsNew_loops_finish_without_advancing_the_clock()
    {
        await using var flow = await FlowHost.StartAsync(
            (context, input) =>
            {
                if (input.Length < 100)
                {
                    context.ContinueAsNew(input + "x");
                }

                return Task.FromResult($"{input.Length}");
            }
        );

        Assert.Equal("\"100\"", await flow.ResultAsync(await flow.BeginAsync()));
    }

    [Fact]
    public async Task A_timed_out_wait_names_the_event_that_the_workflow_awaits()
    {
        WaverlessTestOptions options = null!;
        await using var flow = await FlowHost.StartAsync(
            async (context, _) => $"{await context.WaitForEvent("go")}",
            waverless =>
                waverless.Services.Configure<WaverlessTestOptions>(given => options = given)
        );
        var id = await flow.BeginAsync();
        options.Timeout = TimeSpan.FromMilliseconds(50);

        var failure = await Assert.ThrowsAsync<TimeoutException>(async () =>
            await flow.Workflows.WaitAsync(FlowHost.Function, id, Ct)
        );

        Assert.Contains("wait for the event 'go'", failure.Message, StringComparison.Ordinal);
    }

    private sealed class Lines(List<string> lines, bool isEnabled = false)
        : ILoggerProvider,
            ILogger
    {
        public ILogger CreateLogger(string categoryName) =>
            new Lines(lines, categoryName == FlowHost.Function);

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => isEnabled;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (isEnabled)
            {
                lines.Add(formatter(state, exception));
            }
        }

        public void Dispose() { }
    }
}
