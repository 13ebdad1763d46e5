using Microsoft.Extensions.DependencyInjection;
using Waverless.Workflows;

#pragma warning disable CA2219, WVL029 // The workflows make these mistakes on purpose.

namespace Waverless.Testing.Workflows.Scopes;

public sealed class HeldRunTests : ScopedFlow
{
    private bool _isFixed;

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task A_bug_holds_the_run_with_its_inputs_until_the_code_is_fixed()
    {
        await StartAsync(OrderAsync);
        var held = await ExpectAsync(WorkflowState.NeedsAttention, "charge pack");
        Assert.Contains("FormatException: bug", held.Error);
        Assert.Contains(nameof(OrderAsync), held.StackTrace);
        await Flow.RaiseAsync(Id, "delivered");

        _isFixed = true;

        Assert.Null((await ExpectAsync(WorkflowState.Succeeded, "charge pack ship")).StackTrace);
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck, LogId.WorkflowFailed, LogId.StepsRefused)]
    public async Task Cancelling_a_held_run_also_compensates_the_results_that_waited()
    {
        await StartAsync(OrderAsync);

        await CancelWhenIdleAsync();

        await ExpectAsync(WorkflowState.Cancelled, "charge pack unpack refund");
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task A_declared_exception_fails_the_run()
    {
        await StartAsync(
            flow =>
            {
                flow.OnFailure(() => Work(flow, "undo"));
                throw new FileNotFoundException();
            },
            f => f.FailsOn<IOException>()
        );

        await ExpectAsync(WorkflowState.Failed, "undo");
    }

    [Theory]
    [InlineData(true, "second first")]
    [InlineData(false, "first")]
    [ExpectsLog(LogId.WorkflowStuck, LogId.WorkflowFailed)]
    public async Task A_compensation_with_a_bug_waits_for_a_fix_or_a_cancellation(
        bool fixes,
        string effects
    )
    {
        await StartAsync(flow =>
        {
            flow.OnFailure(() => Work(flow, "first"));
            flow.OnFailure(() => _isFixed ? Work(flow, "second") : throw new FormatException());
            throw new StepFailedException("no stock");
        });
        await ExpectAsync(WorkflowState.NeedsAttention, "");

        _isFixed = fixes;
        await (fixes ? Task.CompletedTask : CancelWhenIdleAsync());

        await ExpectAsync(fixes ? WorkflowState.Failed : WorkflowState.Cancelled, effects);
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task A_bug_in_the_clean_up_of_a_cancelled_run_does_not_drop_that_clean_up()
    {
        await StartAsync(async flow =>
        {
            try
            {
                await flow.WaitForEvent("never");
            }
            finally
            {
                await flow.Cleanup(() =>
                    _isFixed ? Work(flow, "release") : throw new FormatException()
                );
            }
        });
        await CancelWhenIdleAsync();
        await ExpectAsync(WorkflowState.NeedsAttention, "");

        _isFixed = true;

        await ExpectAsync(WorkflowState.Cancelled, "release");
    }

    [Fact]
    public async Task A_function_cannot_have_the_settings_of_workflows()
    {
        var refused = await Assert.ThrowsAsync<ArgumentException>(async () =>
            await WaverlessTestHost.StartAsync(waverless =>
                waverless.AddFunction("app/plain", () => 1, f => f.FailsOn<IOException>())
            )
        );

        Assert.Contains("only to workflows", refused.Message);
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task A_bug_in_one_branch_does_not_remove_the_timeout_of_its_race()
    {
        await StartAsync(flow =>
            flow.Race(
                async () =>
                {
                    await Work(flow, "ask");
                    await (_isFixed ? flow.WaitForEvent("never") : throw new FormatException());
                },
                () => flow.Sleep(TimeSpan.FromSeconds(100))
            )
        );
        await ExpectAsync(WorkflowState.NeedsAttention, "ask");

        _isFixed = true;

        await ExpectAsync(WorkflowState.Succeeded, "ask");
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck, LogId.EventFailed)]
    public async Task A_corrected_run_continues_after_a_crash_in_its_recheck()
    {
        await StartAsync(OrderAsync);
        await ExpectAsync(WorkflowState.NeedsAttention, "charge pack");
        await Flow.RaiseAsync(Id, "delivered");

        _isFixed = true;
        Flow.Host.Faults.CrashBeforeCommit(FlowHost.Function);

        await ExpectAsync(WorkflowState.Succeeded, "charge pack ship ship");
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck, LogId.StepsRefused, LogId.EventsUnread, LogId.DeadLetter)]
    public async Task Unreadable_events_and_those_after_a_mismatch_count_as_unread()
    {
        await StartAsync(async flow =>
        {
            await flow.WaitForEvent<int?>("count", TimeSpan.FromSeconds(1));
            await flow.WaitForEvent(_isFixed ? "new" : "old");
        });
        await Flow.RaiseAsync(Id, "count", "many");
        await ExpectAsync(WorkflowState.Running, "");
        await Flow.RaiseAsync(Id, "note");

        _isFixed = true;
        await CancelWhenIdleAsync();

        var status = await ExpectAsync(WorkflowState.Cancelled, "");
        Assert.Equal(["count", "note"], status.UnreadEvents.Keys.Order());
    }

    [Theory]
    [InlineData(true, "", WorkflowState.Succeeded, "a b c release")]
    [InlineData(false, "b c release", WorkflowState.NeedsAttention, "b c release")]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task A_bug_in_a_parallel_branch_repeats_no_call(
        bool isWatched,
        string before,
        WorkflowState state,
        string after
    )
    {
        await StartAsync(async flow =>
        {
            try
            {
                await Task.WhenAll(
                    "abc".Select(item =>
                        isWatched
                            ? flow.HoldOnBug(() => ChargeAsync(flow, item))
                            : ChargeAsync(flow, item)
                    )
                );
            }
            finally
            {
                await flow.Cleanup(() => flow.Call("note", "release"));
            }
        });
        await ExpectAsync(WorkflowState.NeedsAttention, before);

        _isFixed = true;

        var status = await ExpectAsync(state, after);
        Assert.Equal(
            !isWatched,
            $"{status.Error}".Contains("another input", StringComparison.Ordinal)
        );
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task A_pause_after_a_bug_counts_from_the_fix()
    {
        await StartAsync(flow =>
            _isFixed ? flow.Sleep(TimeSpan.FromSeconds(80)) : throw new FormatException()
        );
        await ExpectAsync(WorkflowState.NeedsAttention, "");

        _isFixed = true;

        await ExpectAsync(WorkflowState.Running, "");
        await ExpectAsync(WorkflowState.Succeeded, "");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5_000)]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task A_fix_that_shifts_calls_of_any_size_also_holds_a_run_from_before_2_0(
        int length
    )
    {
        await StartAsync(
            async flow =>
            {
                foreach (var item in _isFixed ? "ab" : "b")
                {
                    await flow.Call("note", new string(item, length));
                }

                Assert.True(_isFixed);
            },
            start: RunStart.Scoped
        );
        await ExpectAsync(WorkflowState.NeedsAttention, new('b', length));

        _isFixed = true;

        var status = await ExpectAsync(WorkflowState.NeedsAttention, new('b', length));
        Assert.Contains("to a later call", status.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("b", "b")]
    [InlineData("bc", "b c")]
    [ExpectsLog(LogId.WorkflowStuck, LogId.StepsRefused)]
    public async Task Cancelling_a_run_with_shifted_calls_compensates_no_other_item(
        string items,
        string effects
    )
    {
        await StartAsync(async flow =>
        {
            foreach (var item in _isFixed ? $"a{items}" : items)
            {
                await flow.Call("note", $"{item}");
                flow.OnFailure(() => Work(flow, $"undo {item}"));
            }

            Assert.True(_isFixed);
        });
        await ExpectAsync(WorkflowState.NeedsAttention, effects);
        _isFixed = true;

        await CancelWhenIdleAsync();

        await ExpectAsync(WorkflowState.Cancelled, effects);
    }

    [Fact]
    [ExpectsLog(LogId.EventsUnread, LogId.DeadLetter)]
    public async Task An_unreadable_event_does_not_arrive_again_after_ContinueAsNew()
    {
        await StartAsync(async flow =>
        {
            if (await flow.WaitForEvent<bool>("first"))
            {
                await flow.WaitForEvent<int>("count");
                flow.ContinueAsNew("");
            }
            else
            {
                await Work(
                    flow,
                    await flow.WaitForEvent<string>("count", TimeSpan.FromSeconds(1)) ?? "none"
                );
            }
        });
        await Flow.Workflows.RaiseEventAsync(FlowHost.Function, Id, "first", true);
        await Flow.RaiseAsync(Id, "count", "many");
        await Flow.Workflows.StartOrRaiseAsync(FlowHost.Function, Id, "", "first", false);
        await Flow.Workflows.RaiseEventAsync(FlowHost.Function, Id, "count", 1);

        await ExpectAsync(WorkflowState.Succeeded, "none");
    }

    private async Task ChargeAsync(WorkflowContext flow, char item)
    {
        await flow.Call("note", _isFixed || item != 'a' ? $"{item}" : throw new FormatException());
    }

    private async Task OrderAsync(WorkflowContext flow)
    {
        var (charge, pack) = (Work(flow, "charge"), PackAsync(flow));
        await charge;
        flow.OnFailure(() => Work(flow, "refund"));
        if (!_isFixed)
        {
            _ = flow.Call("note", "discarded");
            throw new FormatException("bug");
        }

        await Task.WhenAll(pack, flow.WaitForEvent("delivered"));
        await Work(flow, "ship");
    }

    private async Task PackAsync(WorkflowContext flow)
    {
        await Work(flow, "pack");
        flow.OnFailure(() => Work(flow, "unpack"));
    }
}
