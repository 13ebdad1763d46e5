using System.Globalization;

namespace Waverless.Cli.Bench;

/// <summary>Parses the rates of load tests that run one after the other.</summary>
internal static class LoadSteps
{
    private const double RateMax = 1_000_000;

    /// <summary>
    /// Parses a comma-separated list of rates. If <paramref name="rates"/> is null, the result
    /// contains only <paramref name="otherwise"/>.
    /// </summary>
    /// <exception cref="ToolException">A number is invalid.</exception>
    public static IReadOnlyList<double> Parse(string? rates, double otherwise) =>
        rates is null ? [otherwise] : [.. rates.Split(',').Select(Read)];

    private static double Read(string rate) =>
        double.TryParse(rate, NumberStyles.Float, CultureInfo.InvariantCulture, out var read)
        && read is > 0 and <= RateMax
            ? read
            : throw ToolException.Usage(
                $"--rate contains '{rate}'; expected calls per second, up to {RateMax:0}, "
                    + "separated by commas."
            );
}
