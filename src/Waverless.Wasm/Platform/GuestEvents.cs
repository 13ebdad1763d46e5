using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Platform;

/// <summary>The position of a guest in the events of its invocation.</summary>
internal sealed class GuestEvents : IGuestState
{
    private IEnumerator<FunctionEvent>? _events;
    private FunctionEvent? _current;

    /// <summary>Returns the event that was begun last, or else the first one. Null without events.</summary>
    internal static FunctionEvent? Current(GuestContext guest) =>
        guest.States.Find<GuestEvents>()?._current
        ?? (guest.Call.Events is [var first, ..] ? first : null);

    /// <summary>Begins the next event that does not wait for a failed one. Null at the end.</summary>
    internal static FunctionEvent? Next(GuestContext guest)
    {
        var state = guest.States.Get<GuestEvents>();
        state._events ??= guest.Call.BeginEvents().GetEnumerator();
        return state._events.MoveNext() ? state._current = state._events.Current : null;
    }

    /// <summary>Fails the current event. A later retry also applies to the rest of the batch.</summary>
    internal static void Fail(GuestContext guest, in InvocationResult failure)
    {
        if (
            guest.Call.Batch is not { } batch
            || guest.States.Find<GuestEvents>()?._current is not { } item
        )
        {
            throw PlatformException.InvalidState(
                "No event of a batch has begun. Declare 'batch' and call event_next, or call fail instead."
            );
        }

        if (failure.Throttle is null)
        {
            batch.HasBadPayload |= failure.Status == InvocationStatus.BadPayload;
            batch.Fail(item, failure);
        }
        else
        {
            batch.RetryRestLater(failure);
        }
    }

    /// <summary>Returns a failure if the guest has not begun every event of its batch.</summary>
    internal static InvocationResult? FindSkipped(GuestContext guest) =>
        guest.Call.IsBatch && Next(guest) is not null
            ? InvocationResult.Fail(
                InvocationStatus.Failed,
                $"{guest.Call.Address} declares 'batch', but returned before it had begun every event. "
                    + "Call event_next until it returns 'absent'."
            )
            : null;

    public void Clear()
    {
        _events?.Dispose();
        (_events, _current) = (null, null);
    }
}
