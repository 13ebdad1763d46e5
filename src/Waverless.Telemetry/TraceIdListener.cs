using System.Diagnostics;
using Waverless.Diagnostics;

namespace Waverless.Telemetry;

/// <summary>
/// Gives each invocation a trace id for its log entries, even if no spans are recorded. An invocation
/// with a parent activity, such as an HTTP request, uses the parent's trace id.
/// </summary>
internal static class TraceIdListener
{
    public static ActivityListener Listen()
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == WaverlessTelemetry.ActivitySourceName,
            Sample = static (ref creation) =>
                creation.Parent.TraceId == default || creation.Parent.IsRemote
                    ? ActivitySamplingResult.PropagationData
                    : ActivitySamplingResult.None,
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }
}
