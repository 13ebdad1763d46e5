using System.Globalization;

namespace Waverless.Experiments.Networks;

/// <summary>Bandwidth and delay of the network between nodes.</summary>
/// <param name="BitsPerSecond">Rate at which a node can send to all other nodes together.</param>
/// <param name="Delay">Time that is added in each direction.</param>
internal sealed record NetworkLimits(long BitsPerSecond, TimeSpan Delay)
{
    public const string ExpectedBandwidth = "a rate from 1mbit to 10gbit, such as 100mbit";

    private const long Megabit = 1_000_000;
    private const long Gigabit = 1_000 * Megabit;

    /// <summary>Maximum delay. With a longer delay, nodes consider each other unreachable.</summary>
    public static TimeSpan MaxDelay { get; } = TimeSpan.FromMilliseconds(100);

    public static NetworkLimits Default { get; } = new(100 * Megabit, TimeSpan.FromMilliseconds(5));

    public long BytesPerSecond => BitsPerSecond / 8;

    public string BandwidthText =>
        string.Create(CultureInfo.InvariantCulture, $"{(double)BitsPerSecond / Megabit}mbit");

    public string DelayText =>
        string.Create(CultureInfo.InvariantCulture, $"{Delay.TotalMilliseconds}ms");

    /// <summary>Converts a rate in the format of <c>tc</c> to bits per second.</summary>
    /// <returns>Null if the text is not a rate, or if the rate is out of range.</returns>
    public static long? ParseBandwidth(string text)
    {
        var digits = text.TakeWhile(c => char.IsAsciiDigit(c) || c == '.').Count();
        var unit = text[digits..].ToLowerInvariant() switch
        {
            "mbit" => Megabit,
            "gbit" => Gigabit,
            _ => 0,
        };
        return
            double.TryParse(text.AsSpan(0, digits), CultureInfo.InvariantCulture, out var number)
            && number * unit is >= Megabit and <= 10 * Gigabit
            ? (long)Math.Round(number * unit)
            : null;
    }
}
