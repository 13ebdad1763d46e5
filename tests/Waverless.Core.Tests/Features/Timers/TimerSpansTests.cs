using System.Collections.Concurrent;
using System.Diagnostics;
using Waverless.Simulation;

namespace Waverless.Diagnostics;

/// <summary>An invocation by a timer and everything that it triggers are one trace.</summary>
public sealed class TimerSpansTests
{
    private const string App = "chime-of-the-timer-spans";

    [Fact]
    public void Each_firing_is_a_trace_of_its_own_with_all_its_hops()
    {
        var sim = new Sim();
        sim.App(App)
            .Function("tick", f => f.Timer("1s").Writes("a_{}"), c => c.SetAsync("a_1", "x"))
            .Function("first", f => f.OnSet("a_{}").Writes("b_{}"), c => c.SetAsync("b_1", "x"))
            .Function("second", f => f.OnSet("b_{}"), _ => Task.CompletedTask);
        var ended = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == WaverlessTelemetry.ActivitySourceName,
            // Must not enable tracing for other tests.
            Sample = (ref creation) =>
                creation.Name.StartsWith(App, StringComparison.Ordinal)
                    ? ActivitySamplingResult.AllDataAndRecorded
                    : ActivitySamplingResult.None,
            ActivityStopped = span =>
            {
                if (span.DisplayName.StartsWith(App, StringComparison.Ordinal))
                {
                    ended.Enqueue(span);
                }
            },
        };
        ActivitySource.AddActivityListener(listener);

        sim.Run(async () =>
        {
            await sim.BootAsync();
            await sim.UntilAsync(() => ended.Count(span => NameOf(span) == "second") == 2);
        });

        var traces = ended.GroupBy(span => span.TraceId).Where(trace => trace.Count() > 1).ToList();
        Assert.Equal(2, traces.Count);
        foreach (var trace in traces)
        {
            var spans = trace.ToDictionary(NameOf);
            Assert.Equal(["first", "second", "tick"], spans.Keys.Order(StringComparer.Ordinal));
            Assert.Equal(default, spans["tick"].ParentSpanId);
            Assert.Equal(spans["tick"].SpanId, spans["first"].ParentSpanId);
            Assert.Equal(spans["first"].SpanId, spans["second"].ParentSpanId);
        }
    }

    private static string NameOf(Activity span) => span.DisplayName[(App.Length + 1)..];
}
