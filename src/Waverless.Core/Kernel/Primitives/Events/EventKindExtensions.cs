using Waverless.Invocations;

namespace Waverless.Events;

/// <summary>Extension methods for <see cref="EventKind"/>.</summary>
internal static class EventKindExtensions
{
    /// <summary>Returns whether a change of a key caused the event.</summary>
    public static bool IsKeyChange(this EventKind kind) =>
        kind is EventKind.KeySet or EventKind.KeyDelete or EventKind.KeyExpired;

    public static TriggerKind ToTrigger(this EventKind kind) =>
        kind switch
        {
            EventKind.KeySet => TriggerKind.KeySet,
            EventKind.KeyDelete => TriggerKind.KeyDelete,
            EventKind.KeyExpired => TriggerKind.KeyExpired,
            EventKind.Timer => TriggerKind.Timer,
            _ => TriggerKind.Message,
        };
}
