using Microsoft.Extensions.Time.Testing;
using Waverless.Experiments.Load;

namespace Waverless.Cli.Bench;

public sealed class OpenLoopTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task A_stalled_target_adds_latency_to_every_call_due_during_the_stall()
    {
        var ct = TestContext.Current.CancellationToken;
        var from = _time.GetTimestamp();
        var target = new StallingTarget(_time, stall: At(1), end: At(2));
        var recorder = new LatencyRecorder(_time, new LoadWindow(from, TimeSpan.FromSeconds(3)));
        var loop = new OpenLoop(target, recorder, _time, target);

        // Ten calls per second for three seconds. The target does not answer during the second one.
        await Task.Run(() => loop.Send(from, calls: 30, perSecond: 10, ct), ct);

        Assert.Equal([10, 10, 10], recorder.Points.Select(point => point.Calls));
        Assert.Empty(recorder.Failures);
        var waited =
            from value in recorder.Latencies.RecordedValues()
            let ms = value.ValueIteratedTo / LatencyRecorder.UnitsPerMs
            where ms > 1
            select (int)Math.Round(ms / 100) * 100;
        Assert.Equal([100, 200, 300, 400, 500, 600, 700, 800, 900, 1_000], waited);
    }

    [Fact]
    public async Task Calls_above_the_pending_limit_are_counted_as_dropped()
    {
        var ct = TestContext.Current.CancellationToken;
        var from = _time.GetTimestamp();
        var target = new StallingTarget(_time, stall: from, end: At(2));
        var recorder = new LatencyRecorder(_time, new LoadWindow(from, TimeSpan.FromSeconds(3)));
        var loop = new OpenLoop(target, recorder, _time, target);

        const int Calls = OpenLoop.PendingMax + 5;
        await Task.Run(() => target.EndAfter(loop.Send(from, Calls, Calls, ct)), ct);

        Assert.Equal(Calls, recorder.Calls);
        Assert.Equal(5, recorder.Failures[LatencyRecorder.Dropped]);
    }

    [Fact]
    public void Calls_of_the_warm_up_do_not_count()
    {
        var window = new LoadWindow(At(1), TimeSpan.FromSeconds(1));
        var recorder = new LatencyRecorder(_time, window);

        recorder.Record(due: At(0.9), ended: At(1.1), failure: null);
        recorder.Record(due: At(1), ended: At(1.1), failure: null);
        recorder.Record(due: At(1.5), ended: At(9), failure: "503");
        recorder.Record(due: At(2), ended: At(2.1), failure: null);

        Assert.Equal(2, recorder.Calls);
        Assert.Equal(1, recorder.Latencies.TotalCount);
        Assert.Equal(1, recorder.Failures["503"]);
    }

    private long At(double seconds) => (long)(seconds * _time.TimestampFrequency) + Began;

    private long Began { get; } = new FakeTimeProvider().GetTimestamp();
}
