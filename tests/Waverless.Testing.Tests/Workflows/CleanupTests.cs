using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>A cancellation lets the running step finish, and then runs only the cleanup.</summary>
public sealed partial class CleanupTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly ConcurrentQueue<string> _log = [];
    private readonly ConcurrentQueue<string> _warnings = [];

    [Fact]
    public Task A_charge_that_uses_its_token_is_refunded() =>
        ExpectAsync(
            "slow refund",
            async flow =>
            {
                await Step(flow, "slow");
                flow.OnFailure(() => Step(flow, "refund"));
                await Step(flow, "ship");
            }
        );

    [Theory]
    [InlineData("slow", "a", "slow a")]
    [InlineData("slow next", "a", "slow a")]
    [InlineData("slow a a", "a", "slow a")]
    [InlineData("slow @next", "@a @b", "slow a b")]
    [InlineData("@slow", "a", "slow a")]
    [InlineData("slow b+c", "a", "slow a")]
    [InlineData("b+slow", "a+a c", "b slow a a c")]
    [InlineData("work", "a slow b", "work a slow b")]
    [InlineData("slow", "a a a a a a a a a a a b", "slow a a a a a a a a a a a b")]
    [InlineData("work", "a a a a a a a slow b", "work a a a a a a a slow b")]
    [InlineData("work", "a a a a a a a a a a slow b c", "work a a a a a a a a a a slow b c")]
    [InlineData("?slow next", "a", "slow a")]
    [InlineData("work", "slow flaky b", "work slow flaky flaky b")]
    [InlineData("?slow", "a b", "slow a b")]
    [InlineData("slow ?next", "a", "slow a")]
    [InlineData("cancel", "a b", "cancel a b")]
    [InlineData("cancel next", "a", "cancel a")]
    [InlineData("slow", "flaky b", "slow flaky flaky b")]
    [ExpectsLog(LogId.StepRetried)]
    public Task Only_the_finally_block_runs(string body, string cleanup, string expected) =>
        ExpectAsync(
            expected,
            flow => GuardAsync(() => StepsAsync(flow, body), () => StepsAsync(flow, cleanup))
        );

    [Fact]
    public Task Nested_leases_are_released() =>
        ExpectAsync(
            "slow release release",
            async flow =>
            {
                await using var outer = new Lease(() => Step(flow, "release"));
                await using var inner = new Lease(() => Step(flow, "release"));
                await Step(flow, "slow");
            }
        );

    [Fact]
    public Task The_cleanup_can_depend_on_the_result() =>
        ExpectAsync(
            "slow commit",
            flow =>
            {
                string? result = null;
                return GuardAsync(
                    async () => result = await Step(flow, "slow"),
                    () => Step(flow, result is null ? "rollback" : "commit")
                );
            }
        );

    [Fact]
    public Task A_handler_for_cancellations_does_not_admit_the_next_step() =>
        ExpectAsync(
            "slow",
            async flow =>
            {
                try
                {
                    await Step(flow, "slow");
                }
                catch (OperationCanceledException)
                {
                    await Step(flow, "notify");
                    throw;
                }
            }
        );

    [Fact]
    public Task A_loop_that_catches_everything_ends_at_its_token() =>
        ExpectAsync(
            "slow",
            async flow =>
            {
                while (true)
                {
                    flow.CancellationToken.ThrowIfCancellationRequested();
                    try
                    {
                        await StepsAsync(flow, "slow next");
                    }
                    catch (Exception)
                    {
                        // The next round tries again.
                    }
                }
            }
        );

    [Fact]
    public Task Branches_behind_a_semaphore_only_clean_up() =>
        ExpectAsync(
            "slow slow release release",
            async flow =>
            {
                using var gate = new SemaphoreSlim(2);
                await Task.WhenAll(
                    Enumerable
                        .Range(0, 20)
                        .Select(async number =>
                        {
                            await gate.WaitAsync();
                            try
                            {
                                await Step(flow, "slow");
                            }
                            finally
                            {
                                gate.Release();
                                if (number < 2)
                                {
                                    await flow.Call("note", "release");
                                }
                            }
                        })
                );
            }
        );

    [Fact]
    public Task A_finally_block_runs_after_a_cancelled_WhenAny() =>
        ExpectAsync(
            "release",
            async flow =>
            {
                await GuardAsync(
                    () => Task.WhenAny(flow.WaitForEvent("go"), flow.Sleep(Second * 9)),
                    () => Step(flow, "release")
                );
            }
        );

    [Fact]
    public Task Each_branch_of_a_large_fan_out_cleans_up() =>
        ExpectAsync(
            string.Join(' ', Enumerable.Repeat("slow", 400).Concat(Enumerable.Repeat("a", 400))),
            flow =>
                Task.WhenAll(
                    Enumerable
                        .Range(0, 400)
                        .Select(_ =>
                            GuardAsync(() => StepsAsync(flow, "slow next"), () => Step(flow, "a"))
                        )
                )
        );

    [Fact]
    public Task An_option_runs_all_steps_up_to_the_next_wait() =>
        ExpectAsync(
            "slow a b",
            async flow =>
            {
                await StepsAsync(flow, "slow a @b");
                await flow.Sleep(Second);
            },
            onlyAtWaits: true
        );

    [Theory]
    [InlineData("step", "slow a b")]
    [InlineData("call", "slow a b")]
    [InlineData("method", "slow a b")]
    [InlineData("event", "a b")]
    public async Task Only_cleanup_follows_a_WhenAny_without_a_timeout(string kind, string expected)
    {
        foreach (var hasNext in new[] { false, true })
        {
            await ExpectAsync(
                expected,
                async flow =>
                {
                    try
                    {
                        var first = kind switch
                        {
                            "step" => Step(flow, "slow"),
                            "call" => flow.Call("note", "slow"),
                            "method" => StepsAsync(flow, "slow"),
                            _ => flow.WaitForEvent<int>("stop"),
                        };
                        await Task.WhenAny(first, flow.WaitForEvent("go"));
                        if (hasNext)
                        {
                            await Step(flow, "next");
                        }
                    }
                    finally
                    {
                        await StepsAsync(flow, "a b");
                    }

                    await flow.Sleep(Second);
                }
            );
        }
    }

    [Fact]
    public Task Nested_finally_blocks_continue_after_a_pause() =>
        ExpectAsync(
            "work slow a b",
            flow =>
                GuardAsync(
                    async () =>
                    {
                        await GuardAsync(
                            () => Step(flow, "work"),
                            async () =>
                            {
                                await flow.Sleep(Second / 2);
                                await StepsAsync(flow, "slow a");
                            }
                        );
                        await Step(flow, "next");
                    },
                    () => Step(flow, "b")
                )
        );

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public Task An_earlier_catch_block_admits_no_step(int steps) =>
        ExpectAsync(
            "a slow",
            async flow =>
            {
                try
                {
                    await Step(flow, "a");
                }
                catch (Exception)
                {
                    // The step is optional.
                }

                for (var step = 0; step < steps; step++)
                {
                    await flow.Step("work", () => Task.CompletedTask);
                }

                await StepsAsync(flow, "slow next");
            }
        );

    [Theory]
    [InlineData("a slow b", "a slow undo-slow undo-a")]
    [InlineData("slow+slow b", "slow slow undo-slow undo-slow")]
    public async Task Each_charge_is_refunded_without_a_warning(string charges, string expected)
    {
        await ExpectAsync(
            expected,
            async flow =>
            {
                foreach (var group in charges.Split(' '))
                {
                    await Task.WhenAll(
                        group
                            .Split('+')
                            .Select(async name =>
                            {
                                await Step(flow, name);
                                flow.OnFailure(() => Step(flow, $"undo-{name}"));
                            })
                    );
                }
            }
        );

        Assert.Empty(_warnings);
    }

    [Fact]
    public async Task A_late_compensation_causes_a_warning_whose_advice_works()
    {
        await ExpectAsync("slow", RunAsync);
        await ExpectAsync("slow", RunAsync, onlyAtWaits: false);
        await ExpectAsync("slow other refund", RunAsync, onlyAtWaits: true);

        Assert.Matches(
            "'app/flow'.*'other'.*CancelOnlyAtWaits' to 'true'",
            Assert.Single(_warnings)
        );

        async Task RunAsync(WorkflowContext flow)
        {
            await StepsAsync(flow, "slow other");
            flow.OnFailure(() => Step(flow, "refund"));
            await flow.Sleep(Second);
        }
    }

    private static async Task GuardAsync(Func<Task> body, Func<Task> cleanup)
    {
        try
        {
            await body();
        }
        finally
        {
            await cleanup();
        }
    }

    private async Task ExpectAsync(
        string expected,
        Func<WorkflowContext, Task> code,
        bool? onlyAtWaits = null
    )
    {
        foreach (var defaults in new[] { null, "1.2" })
        {
            _log.Clear();
            await using var flow = await FlowHost.StartAsync(
                async (context, _) =>
                {
                    // The pause makes the node replay the whole cancellation.
                    context.OnFailure(() => context.Sleep(Second));
                    await code(context);
                    return await Step(context, "after");
                },
                waverless =>
                {
                    waverless.Services.AddSingleton<ILoggerProvider>(_ => new Recorder(this));
                    waverless
                        .Configure(options =>
                            (options.Defaults, options.Compatibility.CancelOnlyAtWaits) = (
                                defaults,
                                onlyAtWaits
                            )
                        )
                        .AddFunction(
                            "app/note",
                            (string name, TimeProvider time) => NoteAsync(name, time, default)
                        );
                }
            );
            var id = await flow.Workflows.StartAsync(FlowHost.Function, "");
            await flow.AdvanceAsync(
                expected.StartsWith("cancel", StringComparison.Ordinal) ? Second * 30 : Second
            );

            await flow.Workflows.CancelAsync(FlowHost.Function, id);
            await flow.AdvanceAsync(Second * 60);

            Assert.Equal(expected, string.Join(' ', _log));
            Assert.Equal(WorkflowState.Cancelled, (await flow.FindAsync(id)).State);
            Assert.DoesNotContain(
                (await flow.Workflows.ReadHistoryAsync(FlowHost.Function, id))!,
                step => step.Kind == "change"
            );
        }
    }

    // '@' marks a call, '?' a step with a timeout, and '+' joins parallel steps.
    private async Task StepsAsync(WorkflowContext flow, string names)
    {
        foreach (var name in names.Split(' '))
        {
            Task step = name[0] switch
            {
                '@' => flow.Call("note", name[1..]),
                '?' => Task.WhenAny(Step(flow, name[1..]), flow.Sleep(Second * 9)),
                _ => Task.WhenAll(name.Split('+').Select(one => Step(flow, one))),
            };
            await step;
        }
    }

    private Task<string> Step(WorkflowContext flow, string name) =>
        flow.Step(
            name,
            async ct =>
            {
                if (name == "cancel")
                {
                    // The next step then begins in this turn, but starts in a later one.
                    await Task.Delay(
                        Second * 20,
                        flow.Services.GetRequiredService<TimeProvider>(),
                        ct
                    );
                    await flow
                        .Services.GetRequiredService<IWorkflows>()
                        .CancelAsync(FlowHost.Function, flow.Id, ct);
                }

                await NoteAsync(name, flow.Services.GetRequiredService<TimeProvider>(), ct);
                return name;
            }
        );

    private Task NoteAsync(string name, TimeProvider time, CancellationToken ct)
    {
        _log.Enqueue(name);
        return name == "flaky" && _log.Count(one => one == name) == 1
            ? throw new IOException("The service is down.")
            : Task.Delay(name == "slow" ? Second * 5 : TimeSpan.Zero, time, ct);
    }

    private sealed class Recorder(CleanupTests test) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (IsEnabled(logLevel))
            {
                test._warnings.Enqueue(formatter(state, exception));
            }
        }

        public void Dispose() { }
    }

    private sealed class Lease(Func<Task> release) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync() => await release();
    }
}
