namespace Waverless.Apps;

/// <summary>Merges the waiting key events of a function into one run for each key. Immutable.</summary>
/// <param name="Quiet">Time without a further change of the key after which the run is due.</param>
/// <param name="DelayMax">
/// Time after the first change at which the run is due even if the key keeps changing. From
/// <paramref name="Quiet"/> to 30 days.
/// </param>
public sealed record FunctionDebounce(TimeSpan Quiet, TimeSpan DelayMax)
{
    /// <summary>Upper limit of both times, which are stored as 32-bit numbers of milliseconds.</summary>
    internal const int DaysMax = 30;

    /// <summary>Returns the first error. Null if the values are valid.</summary>
    /// <param name="function">Function that declares the values. Null for a message.</param>
    internal (string Reason, string Expected)? FindError(FunctionManifest? function = null) =>
        Quiet < TimeSpan.Zero || DelayMax < Quiet || DelayMax > TimeSpan.FromDays(DaysMax)
            ? (
                $"The debounce has the quiet period {Quiet} and the longest delay {DelayMax}",
                $"0 <= quiet period <= longest delay <= {DaysMax} days"
            )
        : function is { IsWorkflow: true }
            ? ("A workflow cannot be debounced", "a debounced function that starts the workflow")
        : function is { Triggers: [] }
            ? (
                "The debounce of a function applies only to key triggers",
                "a key trigger, or a debounce in the options of each message"
            )
        : function is { Messages: true }
            ? (
                "The debounce of a function would not apply to its messages",
                "a second function for the messages, and a debounce in their options"
            )
        : null;
}
