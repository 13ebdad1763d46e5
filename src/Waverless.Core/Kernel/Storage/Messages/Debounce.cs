using Waverless.Apps;

namespace Waverless.Kv;

/// <summary>Merges the waiting messages with one key into one run, which gets the last payload.</summary>
/// <remarks>
/// A key applies within one function, partition key and fairness key. Runs of one key do not overlap. A
/// message that is committed after a run has started causes another run.
/// </remarks>
/// <param name="Key">
/// 1 to <see cref="MessageLimits.KeyBytesMax"/> bytes in UTF-8. Without a partition key, this key selects the
/// partition as <see cref="MessageOptions.OrderingKey"/> does.
/// </param>
/// <param name="Quiet">Time without a further message after which the run is due.</param>
/// <param name="DelayMax">
/// Time after the first message at which the run is due even if messages keep arriving. From
/// <paramref name="Quiet"/> to 30 days.
/// </param>
public sealed record Debounce(string Key, TimeSpan Quiet, TimeSpan DelayMax)
{
    internal FunctionDebounce Times => new(Quiet, DelayMax);

    /// <summary>Adds no delay, and merges messages only while the function cannot start.</summary>
    /// <param name="key">The key.</param>
    public static Debounce AtMostOneWaiting(string key) => new(key, TimeSpan.Zero, TimeSpan.Zero);

    /// <summary>Returns the reason why a message cannot have the given options, or null.</summary>
    internal string? FindError(MessageOptions options) =>
        options.Delay != TimeSpan.Zero
            ? "A message cannot have both Delay and Debounce; use the quiet period as its delay."
        : options.OrderingKey is not null
            ? "A message cannot have both OrderingKey and Debounce; remove OrderingKey, because runs of "
                + "one debounce key are in order."
        : Times.FindError() is var (reason, expected) ? $"{reason}; expected {expected}."
        : null;
}
