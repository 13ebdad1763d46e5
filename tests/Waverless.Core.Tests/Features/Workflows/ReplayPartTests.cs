using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>The parts of a run and of a turn, without a node.</summary>
public sealed class ReplayPartTests
{
    [Fact]
    public void The_cursor_moves_only_to_a_change_that_the_history_contains()
    {
        var cursor = new ReplayCursor(
            [
                Item(HistoryKind.Change, 1, "a"),
                Item(HistoryKind.Change, 2, "b"),
                Item(HistoryKind.Step, 3),
            ],
            lastStep: 7
        );

        Assert.Equal((false, 0), (cursor.TrySeekChange("c"), cursor.Position));
        Assert.Equal((true, 1), (cursor.TrySeekChange("b"), cursor.Position));
        Assert.Equal((2, 7L), (cursor.FindRequiredStep(), cursor.LastStep));
    }

    [Fact]
    public void The_next_wait_is_the_open_wait_that_is_due_first()
    {
        var open = new OpenSteps();
        open.Add(new(Item(HistoryKind.Wait, 1)));
        open.Add(new(Item(HistoryKind.Sleep, 2) with { DueMs = 20 }));
        open.Add(new(Item(HistoryKind.Sleep, 3) with { DueMs = 10 }));

        while (open.NextWait is { } wait)
        {
            open.Close(wait);
        }

        Assert.Equal([3L, 2, 1], open.Closed.Select(step => step.Number));
    }

    [Fact]
    public void A_cancellation_waits_for_calls_and_running_steps_and_allows_writes()
    {
        var open = new OpenSteps();
        open.Add(new(Item(HistoryKind.Call, 1)));
        open.Add(new(Item(HistoryKind.Step, 2)));
        open.Add(new(Item(HistoryKind.Step, 3)));
        var cancellation = new WorkflowCancellation(open);

        cancellation.Request();
        cancellation.StopSteps(abandonsCalls: false, running: "2");

        Assert.Equal([1L, 2], open.All.Select(step => step.Number));
        Assert.Null(cancellation.Intercept(HistoryKind.Write));
        var later = cancellation.Intercept(HistoryKind.Step)!.Ended;
        Assert.False(later.IsCompleted);
        cancellation.Deliver();
        Assert.IsType<OperationCanceledException>(later.Exception!.InnerException);
    }

    [Fact]
    public void Compensations_have_room_in_a_full_history()
    {
        var full = HistoryItem.Start(0, new byte[WorkflowLimits.HistoryBytesMax]);
        var cursor = new ReplayCursor([full], 0);
        var compensations = new Compensations(cursor, new([full], cursor), new([full]));
        compensations.Add(() => Task.CompletedTask, []);
        cursor.MoveNext();

        Assert.Throws<InvocationRefusedException>(() =>
            compensations.EnsureWithinLimits(HistoryCapacity.Earlier)
        );
        Assert.Single(compensations.Unwind("failed"));
        compensations.EnsureWithinLimits(HistoryCapacity.Earlier);
    }

    [Fact]
    public void The_outbox_holds_back_the_effects_that_exceed_one_commit()
    {
        var outbox = new WorkflowOutbox(new FunctionAddress("a", "f"), new("a", 0), "1");
        outbox.Hold(1, new KvBatch().Set("key", "1"u8));
        var large = HistoryItem.Start(0, new byte[WorkflowLimits.BytesPerCommit]);

        Assert.True(outbox.TryRelease(large, isForced: true));
        Assert.False(outbox.TryRelease(Item(HistoryKind.Write, 1), isForced: false));
        Assert.Equal(0, outbox.Batch.Commit.OperationCount);
        outbox.ResetSize();
        Assert.True(outbox.TryRelease(Item(HistoryKind.Write, 1), isForced: false));
        Assert.Equal(1, outbox.Batch.Commit.OperationCount);
    }

    [Fact]
    public void An_abandoned_step_is_cancelled_and_its_outcome_is_ignored()
    {
        var running = new RunningSteps();
        var end = new StepEnd("step", Item(HistoryKind.Completed, 1), null, null);
        using var attempt = new StepAttempt(CancellationToken.None)
        {
            Ended = Task.FromResult(end),
        };
        running.Add(1, attempt);

        running.Abandon(1);
        running.OnEnded(end);

        Assert.True(attempt.Token.IsCancellationRequested);
        Assert.Null(running.TakeEnd());
    }

    private static HistoryItem Item(HistoryKind kind, long step, string name = "") =>
        new(kind, step, 0) { Name = name };
}
