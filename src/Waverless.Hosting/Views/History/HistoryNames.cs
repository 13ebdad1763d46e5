using Waverless.Invocations;

namespace Waverless.Hosting.Views;

/// <summary>Converts triggers and outcomes to and from their names in the management API.</summary>
internal static class HistoryNames
{
    private const string Completed = "completed";

    public static string Of(TriggerKind trigger) =>
        trigger switch
        {
            TriggerKind.Http => "http",
            TriggerKind.Rpc => "rpc",
            TriggerKind.KeySet => "set",
            TriggerKind.KeyDelete => "delete",
            TriggerKind.KeyExpired => "expire",
            TriggerKind.Message => "message",
            TriggerKind.Timer => "timer",
            _ => "host",
        };

    public static string Of(InvocationStatus outcome) =>
        outcome == InvocationStatus.Completed ? Completed : outcome.ToString();

    /// <summary>Returns the trigger with this name, or null if there is none.</summary>
    public static TriggerKind? Trigger(string word)
    {
        foreach (var trigger in Enum.GetValues<TriggerKind>())
        {
            if (Of(trigger) == word)
            {
                return trigger;
            }
        }

        return null;
    }

    /// <summary>
    /// Returns the outcome with this name, or null if there is none. Case-insensitive.
    /// </summary>
    public static InvocationStatus? Outcome(string word) =>
        Enum.TryParse<InvocationStatus>(word, ignoreCase: true, out var outcome)
        && Enum.IsDefined(outcome)
        && char.IsAsciiLetter(word[0])
            ? outcome
            : null;
}
