using Waverless.Events;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Timers;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Imports;

/// <summary>Imported functions for the events of an invocation.</summary>
internal static class EventImports
{
    private static ReadOnlySpan<Field> Fields =>
        [
            Field.Id,
            Field.Trigger,
            Field.Attempt,
            Field.Key,
            Field.Revision,
            Field.Value,
            Field.Payload,
            Field.Name,
            Field.AtMs,
            Field.Missed,
        ];

    internal static long Next(ref ImportCall call) =>
        call.Return(GuestEvents.Next(call.Guest) is { } item && Write(call.Result, item));

    internal static long Fail(ref ImportCall call)
    {
        call.Impact = FailureImpact.BlocksSuccess;
        var reason = GuestArguments.Excerpt(call.Bytes());
        GuestEvents.Fail(call.Guest, InvocationResult.Fail(InvocationStatus.Failed, reason));
        return 0;
    }

    internal static bool WriteAll(ImportResult result, IReadOnlyList<FunctionEvent> events)
    {
        foreach (var item in events)
        {
            result.End(result.Begin(Field.Event), Write(result, item));
        }

        return events.Count > 0;
    }

    /// <summary>Writes one value of an event. Returns false if the event has no such value.</summary>
    internal static bool WriteValue(ImportResult result, FunctionEvent item, Field tag) =>
        tag switch
        {
            Field.Id => result.Text(item.Id.ToString()),
            Field.Trigger => result.Number((int)item.Kind.ToTrigger()),
            Field.Attempt => result.Number(item.Attempt),
            Field.Key => result.Bytes(item.Key?.Utf8),
            Field.Revision => item.Key is not null && result.Number((long)item.Revision),
            Field.Value => result.Bytes(BlobValues.AtEvent(item.Value)),
            Field.Payload => item.Key is null && result.Bytes(item.Payload),
            Field.Name => result.Text(TimerFiring.Of(item)?.Name),
            Field.AtMs => result.Number(TimerFiring.Of(item)?.Scheduled.ToUnixTimeMilliseconds()),
            Field.Missed => result.Number(TimerFiring.Of(item)?.Missed),
            _ => false,
        };

    private static bool Write(ImportResult result, FunctionEvent item)
    {
        foreach (var tag in Fields)
        {
            result.End(result.Begin(tag), WriteValue(result, item, tag));
        }

        return true;
    }
}
