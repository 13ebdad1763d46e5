using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Debouncing;

/// <summary>Stores debounced messages and key events where the debouncer finds them.</summary>
internal sealed class DebouncedSends : IMessageStage, ITriggerHold
{
    public void Prepare(ref MessageEvent draft, Commit commit)
    {
        if (
            draft.Message.Options.Debounce is { } debounce
            && draft.Record.Cascade.Depth <= CascadeLimits.DepthMax
        )
        {
            var (state, dueMs, priority) = HeldEvent.Arrival;
            draft.Record = HeldEvent.Arriving(draft.Record, debounce.Times, draft.Target.Priority);
            draft.Target = draft.Target with { State = state, DueMs = dueMs, Priority = priority };
        }
    }

    public (EventState State, long DueMs, byte Priority) Hold(
        TriggerTarget target,
        ref EventRecord record
    )
    {
        record = HeldEvent.Arriving(record, target.Debounce!, record.Context.Priority);
        return HeldEvent.Arrival;
    }
}
