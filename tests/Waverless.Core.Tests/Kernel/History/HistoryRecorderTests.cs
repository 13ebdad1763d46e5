using System.Globalization;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.History;

/// <summary>Data that the history records about invocations, and its limits.</summary>
public sealed class HistoryRecorderTests
{
    private readonly Sim _sim = new() { History = new ListedHistory() };

    private async Task<List<HistoryEntry>> EntriesAsync(SimNode node, HistoryFilter? filter = null)
    {
        var page = await node.Node.History!.ListAsync(filter ?? new HistoryFilter());
        Assert.True(page.IsLast);
        return [.. page.Entries];
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed)]
    public void Each_attempt_of_an_event_is_one_entry_with_its_cause()
    {
        _sim.App("app")
            .Function(
                "on",
                f => f.OnSet("in_{}").Retry(attempts: 3),
                call =>
                    call.Invocation.Attempt < 3
                        ? throw new InvalidOperationException("not yet")
                        : Task.CompletedTask
            );
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.Store("app").SetTextAsync("in_1", "x");
            await node.DrainedAsync("app");

            var entries = await EntriesAsync(node);

            Assert.Equal([3, 2, 1], entries.Select(entry => entry.Attempt));
            Assert.Equal(InvocationStatus.Completed, entries[0].Outcome);
            Assert.All(
                entries[1..],
                entry => Assert.Contains("not yet", entry.Error!, StringComparison.Ordinal)
            );
            Assert.All(
                entries,
                entry => Assert.Equal("in_1"u8.ToArray(), entry.Cause.Key.ToArray())
            );
            Assert.Single(entries.Select(entry => entry.Cause.Event).Distinct());
            Assert.Equal(3, entries.Select(entry => entry.Id).Distinct().Count());
        });
    }

    [Fact]
    public void Long_payloads_errors_and_logs_are_truncated_and_the_payload_size_is_kept()
    {
        var input = new string('i', HistoryLimits.PayloadBytesMax + 1);
        _sim.App("app")
            .Function(
                "talks",
                f => f.Post(),
                call =>
                {
                    for (var i = 0; i < HistoryLimits.LinesMax + 5; i++)
                    {
                        var line = i.ToString(CultureInfo.InvariantCulture);
                        call.Host.Log(
                            LogLevel.Debug,
                            line + new string('.', HistoryLimits.TextCharsMax)
                        );
                    }

                    throw new InvalidOperationException(new string('e', 5_000));
                }
            );
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.CallAsync("app/talks", input);

            var entry = Assert.Single(await EntriesAsync(node));

            Assert.Equal(input.Length, entry.Input.Length);
            Assert.Equal(HistoryLimits.PayloadBytesMax, entry.Input.Bytes.Length);
            Assert.Equal(HistoryLimits.LinesMax, entry.Lines.Count);
            Assert.StartsWith("63", entry.Lines[^1].Text, StringComparison.Ordinal);
            Assert.Equal(HistoryLimits.TextCharsMax, entry.Lines[0].Text.Length);
            Assert.Equal(HistoryLimits.TextCharsMax, entry.Error!.Length);
        });
    }

    [Fact]
    public void A_cascade_is_one_trace_in_which_each_entry_references_its_parent()
    {
        _sim.App("app")
            .Function("first", f => f.Post().Writes("a_{}"), call => call.SetAsync("a_1", "x"))
            .Function(
                "second",
                f => f.OnSet("a_{}").Writes("b_{}"),
                call => call.SetAsync("b_1", "x")
            )
            .Function("third", f => f.OnSet("b_{}"), _ => Task.CompletedTask);
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.CallAsync("app/first", cascade: true);
            await node.CallAsync("app/first", cascade: true);

            var entries = await EntriesAsync(node);
            var traces = entries.GroupBy(entry => entry.Trace.TraceLow).ToList();

            Assert.Equal(2, traces.Count);
            foreach (var trace in traces)
            {
                var steps = trace.OrderBy(entry => entry.Cause.Event?.Revision ?? 0).ToList();
                Assert.Equal(["first", "second", "third"], steps.Select(s => s.Function.Function));
                Assert.Equal(0ul, steps[0].Trace.Span);
                Assert.Equal(steps[0].Span, steps[1].Trace.Span);
                Assert.Equal(steps[1].Span, steps[2].Trace.Span);
            }
        });
    }

    [Theory]
    [InlineData(HistoryMode.Off, 0)]
    [InlineData(HistoryMode.Metadata, 1)]
    public void The_history_mode_of_a_function_controls_the_recorded_data(
        HistoryMode mode,
        int entries
    )
    {
        _sim.App("app")
            .Function(
                "secret",
                f => f.Post().History(mode),
                call => throw new InvalidOperationException($"cannot use {call.Text}")
            );
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.CallAsync("app/secret", "swordfish");

            var kept = await EntriesAsync(node);

            Assert.Equal(entries, kept.Count);
            Assert.All(kept, entry => Assert.Null(entry.Error));
            Assert.Empty(await EntriesAsync(node, new HistoryFilter { Text = "swordfish" }));
        });
    }
}
