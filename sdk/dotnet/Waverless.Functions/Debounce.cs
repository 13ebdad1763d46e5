namespace Waverless.Functions;

/// <summary>Merges the waiting messages with one key into one run, which gets the last payload.</summary>
/// <param name="Key">1 to 255 bytes in UTF-8.</param>
/// <param name="Quiet">Time without a further message after which the run is due.</param>
/// <param name="DelayMax">
/// Time after the first message at which the run is due even if messages keep arriving. From
/// <paramref name="Quiet"/> to 30 days.
/// </param>
public sealed record Debounce(string Key, TimeSpan Quiet, TimeSpan DelayMax)
{
    /// <summary>Adds no delay, and merges messages only while the function cannot start.</summary>
    /// <param name="key">The key.</param>
    public static Debounce AtMostOneWaiting(string key) => new(key, TimeSpan.Zero, TimeSpan.Zero);
}
