using System.Diagnostics.Metrics;
using System.Text;
using Waverless.Apps;
using Waverless.Diagnostics;
using Waverless.Kv;
using Waverless.Runtime.Managed;
using Waverless.Simulation;

namespace Waverless.Events;

/// <summary>Debounced messages and key events on one node.</summary>
public sealed class DebounceTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly MessageOptions Burst = new()
    {
        Debounce = new("k", 3 * Second, 9 * Second),
    };
    private static readonly MessageOptions One = new()
    {
        Debounce = Debounce.AtMostOneWaiting("k"),
    };

    private readonly Sim _sim = new();
    private readonly List<string> _runs = [];
    private Func<ScriptCall, Task> _work = _ => Task.CompletedTask;
    private SimNode _node = null!;

    [Theory]
    [InlineData("work")]
    [InlineData("other/work")]
    public void The_last_payload_runs_after_the_quiet_period_or_the_longest_delay(string target) =>
        Run(
            ["4@9", "6@15"],
            async () =>
            {
                for (var i = 0; i < 7; i++)
                {
                    await CommitAsync(
                        new KvBatch().Set("data", "x"u8).Enqueue(target, Bytes($"{i}"), Burst)
                    );
                    await _sim.DelayAsync(2_000);
                }
            }
        );

    [Fact]
    public void A_tagged_message_replaces_the_earlier_record_of_its_tenant() =>
        Run(
            ["new@4"],
            async () =>
            {
                var earlier = Burst with { Baggage = new([(BaggageTag.Scoped, "tenant=a")]) };
                var tagged = earlier with
                {
                    Headers = new Dictionary<string, string> { ["h"] = "" },
                };
                await CommitAsync(new KvBatch().Enqueue("work", "old"u8, earlier));
                await _sim.DelayAsync(1_000);
                await CommitAsync(new KvBatch().Enqueue("work", "new"u8, tagged));
            }
        );

    [Fact]
    public void Messages_during_a_run_cause_one_more_run_afterwards() =>
        Run(
            ["a@0", "d@5"],
            async () =>
            {
                _work = _ => _sim.DelayAsync(5_000);
                await SendAsync(One, "a", "b", "c", "d");
            }
        );

    [Fact]
    public void Many_messages_to_a_paused_function_leave_one_waiting_event() =>
        Run(
            ["9.999@10"],
            async () =>
            {
                var absorbed = 0L;
                using var listener = new MeterListener();
                listener.InstrumentPublished = (instrument, _) =>
                {
                    if (
                        instrument.Meter.Scope == _sim.Meters
                        && instrument.Name == WaverlessTelemetry.EventsAbsorbed
                    )
                    {
                        listener.EnableMeasurementEvents(instrument);
                    }
                };
                listener.SetMeasurementEventCallback<long>((_, count, _, _) => absorbed += count);
                listener.Start();
                _node.Node.Events.Pause();
                for (var round = 0; round < 10; round++)
                {
                    var batch = new KvBatch();
                    for (var i = 0; i < 1_000; i++)
                    {
                        batch.Enqueue("work", Bytes($"{round}.{i}"), One);
                    }

                    await CommitAsync(batch);
                    await _sim.DelayAsync(1_000);
                    Assert.Equal(1, _node.Node.Backlog.Of("app"));
                    Assert.InRange(await _node.StoredEventsAsync("app"), 1, 2);
                }

                Assert.Equal(9_999, absorbed);
                _node.Node.Events.Resume();
            }
        );

    [Fact]
    public void Failed_commits_and_duplicates_change_neither_payload_nor_due_time() =>
        Run(
            ["b@4"],
            async () =>
            {
                await SendAsync(Burst with { IdempotencyKey = "a" }, "a");
                await SendAsync(Burst, "b");
                await SendAsync(Burst with { IdempotencyKey = "a" }, "a");
                var failing = new KvBatch().RequirePresent("absent").Enqueue("work", "c"u8, Burst);
                Assert.False((await _node.Store("app").CommitAsync(failing)).IsCommitted);
            }
        );

    [Fact]
    public void Tenants_and_functions_with_the_same_key_neither_merge_nor_wait_for_each_other() =>
        Run(
            ["a@3", "b@3", "c@3", "d@3", "e@3"],
            async () =>
            {
                _work = _ => _sim.DelayAsync(5_000);
                await CommitAsync(
                    new KvBatch()
                        .Enqueue("work", "a"u8, Burst with { FairnessKey = "x" })
                        .Enqueue("work", "b"u8, Burst with { FairnessKey = "y" })
                        .Enqueue(
                            "work",
                            "c"u8,
                            Burst with
                            {
                                FairnessKey = "y",
                                PartitionKey = "p",
                            }
                        )
                        .Enqueue("work", "d"u8, Burst)
                        .Enqueue("other/work", "e"u8, Burst)
                );
            }
        );

    [Fact]
    public void The_run_has_the_fairness_key_and_priority_of_the_last_message() =>
        Run(
            ["b@4"],
            async () =>
            {
                _work = call =>
                {
                    Assert.Equal("x", call.Invocation.FairnessKey);
                    Assert.Equal((byte)MessagePriority.Low, call.Invocation.Context.Priority);
                    Assert.Equal(default, call.Invocation.Cascade);
                    return Task.CompletedTask;
                };
                await SendAsync(
                    Burst with
                    {
                        FairnessKey = "x",
                        Priority = MessagePriority.High,
                    },
                    "a"
                );
                await SendAsync(
                    Burst with
                    {
                        FairnessKey = "x",
                        Priority = MessagePriority.Low,
                    },
                    "b"
                );
            }
        );

    [Fact]
    public void A_run_that_a_crash_interrupts_is_repeated_with_the_same_payload() =>
        Run(
            ["a@0", "c@3", "c@5", "e@8"],
            async () =>
            {
                _work = _ => _sim.DelayAsync(3_000);
                await SendAsync(One, "a", "b", "c");
                await _sim.DelayAsync(500);
                await SendAsync(One, "d");
                await _sim.DelayAsync(500);
                await CommitAsync(new KvBatch().Enqueue("work", "e"u8, One));
                _node.Crash();
                _node = await _sim.BootAsync();
            }
        );

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public void Retries_and_the_dead_letter_keep_their_payload_and_later_messages_wait() =>
        Run(
            ["b@2", "b@7", "d@7"],
            async () =>
            {
                _work = call =>
                    call.Text == "b"
                        ? throw new InvalidOperationException("always")
                        : Task.CompletedTask;
                _node.Node.Events.Pause();
                await SendAsync(One, "a", "b");
                _node.Node.Events.Resume();
                await _sim.DelayAsync(1_000);
                await SendAsync(One, "c", "d");
                await _sim.DelayAsync(5_000);
                Assert.Equal(
                    Bytes("b"),
                    Assert.Single(await _node.DeadAsync("app", "work")).Payload.ToArray()
                );
            },
            f => f.OnMessage().Retry(2, 5 * Second, 5 * Second, RetryJitter.None)
        );

    [Fact]
    public void A_batch_contains_the_last_payload_of_each_key() =>
        Run(
            ["b@4", "d@4"],
            async () =>
            {
                _node.Node.Events.Pause();
                await SendAsync(One, "a", "b");
                await SendAsync(new() { Debounce = Debounce.AtMostOneWaiting("other") }, "c", "d");
                _node.Node.Events.Resume();
            },
            f => f.OnMessage().Batch(2, TimeSpan.Zero)
        );

    [Fact]
    public void A_key_trigger_runs_once_for_the_last_change_of_each_key() =>
        Run(
            ["KeySet 2@4", "KeyDelete 3@4"],
            async () =>
            {
                _work = call =>
                    call.Text == "doc_a" ? call.DeleteAsync("doc_a") : Task.CompletedTask;
                await CommitAsync(new KvBatch().Set("doc_a", "1"u8).Set("doc_b", "3"u8));
                await _sim.DelayAsync(1_000);
                await CommitAsync(new KvBatch().Set("doc_a", "2"u8).Delete("doc_b"));
                await _sim.DelayAsync(4_000);

                // The deletion succeeds only if the event has the revision of the last change.
                Assert.Null(await _node.Store("app").GetTextAsync("doc_a"));
            },
            f =>
                f.OnSet("doc_{}")
                    .OnDelete("doc_b")
                    .Deletes("doc_{}")
                    .ValueAtEvent()
                    .Debounce(3 * Second, 9 * Second)
        );

    [Fact]
    public void A_caller_that_waits_for_its_cascade_does_not_wait_for_debounced_messages() =>
        Run(
            ["sent@3"],
            async () =>
            {
                Assert.True((await _node.CallAsync("app/send", cascade: true)).IsCompleted);
                Assert.Empty(_runs);
            }
        );

    [Fact]
    [ExpectsLog(LogId.ClockSetBack, LogId.ClockWasAhead)]
    public void A_clock_that_is_set_back_does_not_stall_the_quiet_period() =>
        Run(
            [],
            async () =>
            {
                await SendAsync(new() { Debounce = new("k", 20 * Second, 20 * Second) }, "a");
                _sim.Time.AdjustTime(_sim.Time.GetUtcNow().AddDays(-1));
                await _sim.DelayAsync(30_000);
                Assert.Single(_runs);
                _runs.Clear();
            }
        );

    [Fact]
    public void Waiting_keys_count_toward_the_limit_of_delayed_messages()
    {
        _sim.Settings = _sim.Settings with { Deferred = new() { MessagesMax = 1 } };
        Run(
            ["a@3"],
            async () =>
            {
                await SendAsync(Burst, "a");
                var result = await _node
                    .Store("app")
                    .EnqueueTextAsync("work", "b", Burst with { FairnessKey = "x" })
                    .OrRefusalAsync();
                Assert.Equal(CommitRejection.Overloaded, result.Rejection);
            }
        );
    }

    [Fact]
    public void A_replacement_runs_if_an_earlier_release_has_completed_its_event() =>
        Run(
            ["b@2"],
            async () =>
            {
                _node.Node.Events.Pause();
                await SendAsync(One, "a", "b");
                var (home, commit) = (new PartitionId("app", 0), new Commit());
                var queued = await _node.Engine.ReadEventsAsync(
                    home,
                    new("work", EventState.Ready),
                    default,
                    1,
                    default
                );
                commit.Complete("work"u8, EventState.Ready, queued[0].Position);
                commit.Stamp(default, _sim.Time.GetUtcNow().ToUnixTimeMilliseconds(), 0);
                await _node.Engine.CommitAsync(home, commit, default);
                _node.Crash();
                _node = await _sim.BootAsync();
            }
        );

    [Fact]
    public void Invalid_options_and_declarations_are_refused_with_the_fix()
    {
        Assert.Contains("use the quiet period", Refuse(One with { Delay = Second }));
        Assert.Contains("remove OrderingKey", Refuse(One with { OrderingKey = "k" }));
        Assert.Contains("debounce key", Refuse(new() { Debounce = new("", Second, Second) }));
        Assert.Contains("30 days", Refuse(new() { Debounce = new("k", Second, TimeSpan.Zero) }));
        Assert.Contains("30 days", Refuse(new() { Debounce = new("k", -Second, Second) }));
        Assert.Contains(
            "30 days",
            Refuse(new() { Debounce = new("k", Second, TimeSpan.MaxValue) })
        );
        var builder = new FunctionBuilder(new("app", "f")).OnMessage().Debounce(Second, Second);
        Assert.Contains("key trigger", Assert.ThrowsAny<ArgumentException>(builder.Build).Message);

        static string Refuse(MessageOptions options) =>
            Assert.Throws<ArgumentException>(() => new KvBatch().Enqueue("f", [], options)).Message;
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    /// <summary>Runs a story, and expects runs of the form <c>PAYLOAD@SECOND</c> and no records.</summary>
    private void Run(string[] expected, Func<Task> story, Action<FunctionBuilder>? declare = null)
    {
        _sim.App("app")
            .Function("work", declare ?? (f => f.OnMessage()), ReceiveAsync)
            .Function(
                "send",
                f => f.Rpc().Sends("work"),
                call => call.CommitAsync(new KvBatch().Enqueue("work", "sent"u8, Burst))
            );
        _sim.App("other").Function("work", f => f.OnMessage(), ReceiveAsync);
        _sim.Run(async () =>
        {
            _node = await _sim.BootAsync();
            await story();
            await _sim.DelayAsync(30_000);

            Assert.Equal(expected.Order(), _runs.Order());
            foreach (var app in (string[])["app", "other"])
            {
                Assert.Equal(0, await _node.StoredEventsAsync(app));
                var left = await _node.Engine.ScanAsync(
                    new(app, 0),
                    KvRange.Prefix("debounce/"),
                    ReadOptions.System,
                    default
                );
                Assert.Empty(left.Entries);
            }
        });
    }

    private Task ReceiveAsync(ScriptCall call)
    {
        foreach (
            var record in call.Invocation.Batch?.Pending.Select(one => one.Record)
                ?? [call.Invocation.Event!]
        )
        {
            var kind = record.Kind == EventKind.Message ? "" : $"{record.Kind} ";
            var text = Encoding.UTF8.GetString(record.Payload.Span);
            _runs.Add($"{kind}{text}@{Math.Round(_sim.Time.Elapsed.TotalSeconds)}");
        }

        return _work(call);
    }

    /// <summary>Sends one message a second.</summary>
    private async Task SendAsync(MessageOptions options, params string[] texts)
    {
        foreach (var text in texts)
        {
            await CommitAsync(new KvBatch().Enqueue("work", Bytes(text), options));
            await _sim.DelayAsync(1_000);
        }
    }

    private async Task CommitAsync(KvBatch batch)
    {
        var result = await _node.Store("app").CommitAsync(batch);
        Assert.True(result.IsCommitted, result.Reason);
    }
}
