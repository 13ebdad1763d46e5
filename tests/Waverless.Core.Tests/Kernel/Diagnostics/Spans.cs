using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;

namespace Waverless.Diagnostics;

/// <summary>Collects the spans of one trace that the test starts.</summary>
internal sealed class Spans : IDisposable
{
    private readonly ConcurrentQueue<Activity> _ended = new();
    private readonly ActivityListener _listener;

    public Spans()
    {
        Root = new ActivityContext(
            ActivityTraceId.CreateRandom(),
            ActivitySpanId.CreateRandom(),
            ActivityTraceFlags.Recorded,
            traceState: "acme=1"
        );
        _listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == WaverlessTelemetry.ActivitySourceName,
            Sample = (ref creation) =>
                creation.Parent.TraceId == Root.TraceId
                    ? ActivitySamplingResult.AllDataAndRecorded
                    : ActivitySamplingResult.None,
            ActivityStopped = activity =>
            {
                if (activity.TraceId == Root.TraceId)
                {
                    _ended.Enqueue(activity);
                }
            },
        };
        ActivitySource.AddActivityListener(_listener);
    }

    /// <summary>Parent context for the first call.</summary>
    public ActivityContext Root { get; }

    public IEnumerable<Activity> All => _ended;

    public Activity this[string name] => _ended.Single(span => span.DisplayName == name);

    /// <summary>Formats the spans as a tree with their kinds and names.</summary>
    public string Tree()
    {
        var text = new StringBuilder();
        Write(text, Root.SpanId, 0);
        return text.ToString();
    }

    public void Dispose() => _listener.Dispose();

    private void Write(StringBuilder text, ActivitySpanId parent, int depth)
    {
        var below = _ended
            .Where(span => span.ParentSpanId == parent)
            .OrderBy(span => span.DisplayName, StringComparer.Ordinal);
        foreach (var span in below)
        {
            text.Append(' ', depth * 2).Append(span.Kind).Append(' ').Append(span.DisplayName);
            text.Append('\n');
            Write(text, span.SpanId, depth + 1);
        }
    }
}
