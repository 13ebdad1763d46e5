using System.Text;

namespace Waverless.AspNetCore.Telemetry;

/// <summary>Converts OpenTelemetry names and units to Prometheus names.</summary>
internal static class PrometheusNames
{
    private const string TotalSuffix = "_total";

    private static readonly Dictionary<string, string> _units = new(StringComparer.Ordinal)
    {
        ["d"] = "days",
        ["h"] = "hours",
        ["min"] = "minutes",
        ["s"] = "seconds",
        ["ms"] = "milliseconds",
        ["us"] = "microseconds",
        ["ns"] = "nanoseconds",
        ["B"] = "bytes",
        ["By"] = "bytes",
        ["KB"] = "kilobytes",
        ["KBy"] = "kilobytes",
        ["MB"] = "megabytes",
        ["MBy"] = "megabytes",
        ["GB"] = "gigabytes",
        ["GBy"] = "gigabytes",
        ["TB"] = "terabytes",
        ["TBy"] = "terabytes",
        ["KiBy"] = "kibibytes",
        ["MiBy"] = "mebibytes",
        ["GiBy"] = "gibibytes",
        ["TiBy"] = "tibibytes",
        ["m"] = "meters",
        ["V"] = "volts",
        ["A"] = "amperes",
        ["J"] = "joules",
        ["W"] = "watts",
        ["g"] = "grams",
        ["Cel"] = "celsius",
        ["Hz"] = "hertz",
        ["%"] = "percent",
        ["$"] = "dollars",
        ["1"] = "",
    };

    private static readonly Dictionary<string, string> _rates = new(StringComparer.Ordinal)
    {
        ["s"] = "second",
        ["m"] = "minute",
        ["h"] = "hour",
        ["d"] = "day",
        ["w"] = "week",
        ["mo"] = "month",
        ["y"] = "year",
    };

    /// <summary>Returns the name of a metric family in the text format.</summary>
    public static string TextName(string name, string unit, bool isCounter)
    {
        var withUnit = WithUnit(MetricName(name), unit);
        return isCounter && !withUnit.EndsWith(TotalSuffix, StringComparison.Ordinal)
            ? withUnit + TotalSuffix
            : withUnit;
    }

    /// <summary>
    /// Returns the name of a metric family in OpenMetrics. A counter's family name omits the suffix
    /// <c>_total</c>, which appears only on the samples.
    /// </summary>
    public static string OpenMetricsName(string name, string unit, bool isCounter)
    {
        var plain = MetricName(name);
        if (isCounter && plain.EndsWith(TotalSuffix, StringComparison.Ordinal))
        {
            plain = plain[..^TotalSuffix.Length];
        }

        return WithUnit(plain, unit);
    }

    /// <summary>Returns the unit as it appears in a metric name. Empty if there is none.</summary>
    public static string UnitOf(string? unit)
    {
        var plain = WithoutAnnotations(unit ?? "");
        var slash = plain.IndexOf('/', StringComparison.Ordinal);
        if (slash < 0)
        {
            return _units.TryGetValue(plain, out var known) ? known : SanitizeUnit(plain);
        }

        var (amount, per) = (plain[..slash], plain[(slash + 1)..]);
        if (per.Length == 0)
        {
            return SanitizeUnit(amount);
        }

        amount = _units.TryGetValue(amount, out var ofAmount) ? ofAmount : amount;
        per = _rates.TryGetValue(per, out var ofRate) ? ofRate : per;
        return SanitizeUnit($"{amount}_per_{per}");
    }

    /// <summary>Returns the name of a label.</summary>
    public static string LabelName(string name)
    {
        var legal = new StringBuilder(name.Length + 1);
        foreach (var c in name)
        {
            if (legal.Length == 0 && char.IsAsciiDigit(c))
            {
                legal.Append('_');
            }

            legal.Append(char.IsAsciiLetterOrDigit(c) ? c : '_');
        }

        return legal.Length == 0 ? "_" : legal.ToString();
    }

    private static string WithUnit(string name, string unit) =>
        unit.Length == 0 || name.EndsWith(unit, StringComparison.Ordinal) ? name : $"{name}_{unit}";

    private static string MetricName(string name)
    {
        var legal = new StringBuilder(name.Length);
        foreach (var c in name)
        {
            var next = char.IsAsciiLetterOrDigit(c) || c == ':' ? c : '_';
            if (next != '_' || legal.Length == 0 || legal[^1] != '_')
            {
                legal.Append(next);
            }
        }

        return legal.ToString();
    }

    /// <summary>Replaces invalid characters of a unit with single underscores.</summary>
    private static string SanitizeUnit(string unit) => MetricName(unit).Trim('_');

    /// <summary>Removes annotations in braces, which describe what is counted.</summary>
    private static string WithoutAnnotations(string unit)
    {
        var rest = new StringBuilder(unit.Length);
        var isInside = false;
        foreach (var c in unit)
        {
            if (c is '{' or '}')
            {
                isInside = c == '{';
            }
            else if (!isInside)
            {
                rest.Append(c);
            }
        }

        return rest.ToString();
    }
}
