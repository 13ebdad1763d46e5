namespace Waverless.Events;

/// <summary>Extension methods for <see cref="EventKind"/>.</summary>
internal static class EventKindExtensions
{
    /// <summary>Returns whether a change of a key caused the event.</summary>
    public static bool IsKeyChange(this EventKind kind) =>
        kind is EventKind.KeySet or EventKind.KeyDelete or EventKind.KeyExpired;
}
