using System.Buffers;
using Google.Protobuf;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Processes.Wire;
using Waverless.Runtime;

namespace Waverless.Processes.Calls;

/// <summary>Converts invocations to call frames of the process protocol.</summary>
internal static class CallFrames
{
    public static Frame Of(ulong id, Invocation call, Payload payload, TimeSpan left)
    {
        var trace = call.Trace.OrCurrentSpan();
        var request = call.HttpRequest;
        var frame = new Call
        {
            Function = call.Address.Function,
            ContentType = payload.ContentType ?? request?.ContentType ?? "",
            Trigger = TriggerOf(call.Trigger),
            Attempt = (uint)call.Attempt,
            TimeoutMs = (uint)Math.Clamp(Math.Ceiling(left.TotalMilliseconds), 1, uint.MaxValue),
            Traceparent = trace.ToTraceParent() ?? "",
            Tracestate = trace.State ?? "",
            Invocation = call.Id,
            FairnessKey = call.FairnessKey ?? "",
            Priority = Math.Sign(EventPosition.NormalPriority - call.Context.Priority),
            Request = RequestOf(request),
        };
        if (payload.IsPresent)
        {
            frame.Payload = payload.Bytes.IsSingleSegment
                ? UnsafeByteOperations.UnsafeWrap(payload.Bytes.First)
                : UnsafeByteOperations.UnsafeWrap(payload.Bytes.ToArray());
        }

        return new Frame { Id = id, Call = frame };
    }

    /// <summary>Adds the properties of the event that triggered the call.</summary>
    public static void Add(Call frame, FunctionEvent cause)
    {
        frame.EventId = cause.Id.ToString();
        frame.Attempt = (uint)cause.Attempt;
        if (cause.Key is { } key)
        {
            frame.Key = UnsafeByteOperations.UnsafeWrap(key.Utf8);
            frame.Revision = cause.Revision;
        }

        if (cause.Value is { } value)
        {
            frame.Value = UnsafeByteOperations.UnsafeWrap(value);
        }

        if (Timers.TimerFiring.Of(cause) is { } firing)
        {
            frame.Timer = new TimerFiring
            {
                Name = firing.Name,
                ScheduledMs = (ulong)firing.Scheduled.ToUnixTimeMilliseconds(),
                Missed = (uint)firing.Missed,
            };
        }
    }

    /// <summary>
    /// Sets the payload and the HTTP request of a call frame from an event in a batch. These values
    /// replace the initial ones, which come from the batch's first event.
    /// </summary>
    public static void Replace(Call frame, FunctionEvent item)
    {
        var request = IncomingRequest.Of(item);
        frame.Payload = UnsafeByteOperations.UnsafeWrap(item.Key?.Utf8 ?? item.Payload);
        frame.ContentType = request?.ContentType ?? "";
        frame.Request = RequestOf(request);
    }

    private static HttpRequest? RequestOf(IncomingRequest? request)
    {
        if (request is null)
        {
            return null;
        }

        var wire = new HttpRequest
        {
            Method = request.Method,
            Path = request.Path,
            Query = request.Query,
        };
        foreach (var (name, value) in request.Headers)
        {
            wire.Headers.Add(new Header { Name = name, Value = value });
        }

        return wire;
    }

    private static Trigger TriggerOf(TriggerKind kind) =>
        kind switch
        {
            TriggerKind.Host => Trigger.Host,
            TriggerKind.Http => Trigger.Http,
            TriggerKind.Rpc => Trigger.Rpc,
            TriggerKind.KeySet => Trigger.KeySet,
            TriggerKind.KeyDelete => Trigger.KeyDelete,
            TriggerKind.KeyExpired => Trigger.KeyExpired,
            TriggerKind.Message => Trigger.Message,
            TriggerKind.Timer => Trigger.Timer,
            _ => Trigger.Unknown,
        };
}
