using System.Globalization;

namespace Waverless.Experiments.Reports;

/// <summary>Formats measured numbers with about three significant digits.</summary>
internal static class Figure
{
    public static string Of(double? value) =>
        value is not { } number ? "-"
        : number >= 100 ? number.ToString("#,0", CultureInfo.InvariantCulture)
        : number >= 10 ? number.ToString("0.0", CultureInfo.InvariantCulture)
        : number >= 1 ? number.ToString("0.00", CultureInfo.InvariantCulture)
        : number.ToString("0.###", CultureInfo.InvariantCulture);
}
