namespace Waverless.Invocations;

/// <summary>Extension methods for <see cref="TriggerKind"/>.</summary>
internal static class TriggerKindExtensions
{
    /// <summary>Returns whether the trigger is a change of a key.</summary>
    public static bool IsKeyTrigger(this TriggerKind kind) =>
        kind is TriggerKind.KeySet or TriggerKind.KeyDelete or TriggerKind.KeyExpired;
}
