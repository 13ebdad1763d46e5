using System.Diagnostics;
using System.Globalization;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Diagnostics;
using Waverless.Events;

namespace Waverless.Invocations;

/// <summary>
/// Creates tracing spans for function runs and for calls to other nodes. The overhead is negligible
/// if no listener is attached. See docs/guides/telemetry.md.
/// </summary>
/// <param name="node">Id of this node.</param>
internal sealed class InvocationSpans(uint node) : IDisposable
{
    /// <summary>
    /// Maximum number of events to which the span of a batch is linked. Further events are only
    /// counted.
    /// </summary>
    public const int LinksMax = 128;

    private const string Platform = "waverless";

    private readonly ActivitySource _source = new(WaverlessTelemetry.ActivitySourceName);

    /// <summary>
    /// Starts the span of a run and makes it the current activity. Null if no listener is attached.
    /// </summary>
    public Activity? Begin(Invocation call, bool isCold)
    {
        var hasParent = call.Trace.IsPresent;
        if (Activity.Current is not null && (call.Event is not null || !hasParent))
        {
            // Activity.Current was inherited from unrelated code, such as the code that started processing
            // events. Clear it so that it does not become the parent of the new span.
            Activity.Current = null;
        }

        if (!_source.HasListeners())
        {
            return null;
        }

        var links = call.Batch is { Pending.Count: > 1 } batch ? Links(batch) : null;
        var span = _source.StartActivity(
            KindOf(call),
            hasParent ? ParentOf(call.Trace) : default,
            tags: null,
            links,
            startTime: default,
            NameOf(call)
        );
        if (span is { IsAllDataRequested: true })
        {
            Describe(span, call, isCold);
        }

        return span;
    }

    /// <summary>Ends the span of a local run or of a remote call.</summary>
    public static void End(Activity span, InvocationStatus status)
    {
        if (status is not (InvocationStatus.Completed or InvocationStatus.Throttled))
        {
            var name = status.ToString();
            span.SetTag("error.type", name);
            span.SetStatus(ActivityStatusCode.Error, name);
        }

        span.Dispose();
    }

    /// <summary>
    /// Starts the span of a call to another node. Returns null if no listener is attached.
    /// </summary>
    public Activity? BeginRemote(FunctionAddress function, NodeId to, ActivityContext parent)
    {
        if (!_source.HasListeners())
        {
            return null;
        }

        var name = function.ToString();
        var span = _source.StartActivity(name, ActivityKind.Client, parent);
        if (span is { IsAllDataRequested: true })
        {
            span.SetTag("faas.invoked_name", name);
            span.SetTag("faas.invoked_provider", Platform);
            span.SetTag("waverless.node.id", node);
            span.SetTag("waverless.peer.id", to.Value);
        }

        return span;
    }

    public void Dispose() => _source.Dispose();

    /// <summary>
    /// Returns the parent context for a run's span. If <paramref name="trace"/> refers to
    /// <see cref="Activity.Current"/>, returns the context of that activity.
    /// </summary>
    /// <remarks>
    /// The activity's own context is preferred because it tells samplers that the parent is local.
    /// Samplers then skip the new span if they skipped its parent.
    /// </remarks>
    private static ActivityContext ParentOf(in TraceRef trace) =>
        Activity.Current is { IdFormat: ActivityIdFormat.W3C } around
        && TraceRef.From(around.Context) == trace
            ? around.Context
            : trace.ToContext();

    private static ActivityKind KindOf(Invocation call) =>
        call switch
        {
            { Event: not null } => ActivityKind.Consumer,
            { IsFromOutside: true } => ActivityKind.Server,
            _ => ActivityKind.Internal,
        };

    private static string NameOf(Invocation call) =>
        call.Trigger == TriggerKind.Message ? $"process {call.Address}" : call.Address.ToString();

    private void Describe(Activity span, Invocation call, bool isCold)
    {
        var function = call.Address.ToString();
        span.SetTag("faas.name", function);
        span.SetTag("faas.trigger", TriggerOf(call.Trigger));
        span.SetTag("faas.invocation_id", call.Id.ToString(CultureInfo.InvariantCulture));
        span.SetTag("faas.coldstart", isCold);
        span.SetTag("waverless.node.id", node);
        if (call.Event is not { } record)
        {
            return;
        }

        span.SetTag("waverless.event.id", call.EventId.ToString());
        span.SetTag("waverless.attempt", call.Attempt);
        switch (call.Trigger)
        {
            case TriggerKind.Message:
                span.SetTag("messaging.system", Platform);
                span.SetTag("messaging.operation.name", "process");
                span.SetTag("messaging.operation.type", "process");
                span.SetTag("messaging.destination.name", function);
                span.SetTag("messaging.message.id", call.EventId.ToString());
                break;
            case TriggerKind.Timer:
                span.SetTag("faas.time", TimeOf(record));
                span.SetTag("faas.cron", call.Function.Timer?.Cron);
                break;
            default:
                span.SetTag("faas.document.collection", call.Home.App);
                span.SetTag("faas.document.name", new Kv.KvKey(record.Key).ToString());
                span.SetTag(
                    "faas.document.operation",
                    call.Trigger == TriggerKind.KeySet ? "edit" : "delete"
                );
                span.SetTag("faas.document.time", TimeOf(record));
                break;
        }

        if (call.Batch is { } batch)
        {
            span.SetTag("messaging.batch.message_count", batch.Pending.Count);
        }
    }

    /// <summary>
    /// Returns links to the traces of the events in a batch. The trace of the first event is omitted,
    /// because it is the parent of the batch's span.
    /// </summary>
    private static List<ActivityLink> Links(EventBatch batch) =>
        [
            .. batch
                .Pending.Skip(1)
                .Select(pending => pending.Record.Trace)
                .Where(trace => trace.IsPresent && trace != batch.Pending[0].Record.Trace)
                .Distinct()
                .Take(LinksMax)
                .Select(trace => new ActivityLink(trace.ToContext())),
        ];

    private static string TriggerOf(TriggerKind trigger) =>
        trigger switch
        {
            TriggerKind.Http => "http",
            TriggerKind.KeySet or TriggerKind.KeyDelete or TriggerKind.KeyExpired => "datasource",
            TriggerKind.Message => "pubsub",
            TriggerKind.Timer => "timer",
            _ => "other",
        };

    private static string TimeOf(EventRecord record) =>
        DateTimeOffset
            .FromUnixTimeMilliseconds(record.CreatedMs)
            .UtcDateTime.ToString("O", CultureInfo.InvariantCulture);
}
