using System.Globalization;

namespace Waverless.Experiments.Reports;

/// <summary>An axis of a plot.</summary>
/// <param name="Title">Title with the unit.</param>
/// <param name="Min">Lowest value.</param>
/// <param name="Max">Highest value, greater than the lowest.</param>
/// <param name="IsLogarithmic">
/// Whether the scale is logarithmic. All values must then be positive.
/// </param>
/// <param name="Ticks">Labelled values.</param>
internal sealed record PlotAxis(
    string Title,
    double Min,
    double Max,
    bool IsLogarithmic,
    IReadOnlyList<PlotTick> Ticks
)
{
    private const int TicksWanted = 5;
    private static readonly double[] Steps = [1, 2, 5, 10];

    /// <summary>Returns a linear axis that begins at 0 and includes the highest value.</summary>
    public static PlotAxis Linear(string title, IEnumerable<double> values)
    {
        var max = values.DefaultIfEmpty(1).Max();
        max = max > 0 ? max : 1;
        var magnitude = Math.Pow(10, Math.Floor(Math.Log10(max / TicksWanted)));
        var step = Steps.First(step => max / (step * magnitude) <= TicksWanted) * magnitude;
        var count = (int)Math.Ceiling(max / step);
        var ticks = Enumerable.Range(0, count + 1).Select(tick => PlotTick.Of(tick * step));
        return new PlotAxis(title, 0, count * step, IsLogarithmic: false, [.. ticks]);
    }

    /// <summary>Returns a logarithmic axis that begins and ends at powers of ten.</summary>
    public static PlotAxis Logarithmic(string title, IEnumerable<double> values)
    {
        var positive = values.Where(value => value > 0).DefaultIfEmpty(1).ToArray();
        var first = (int)Math.Floor(Math.Log10(positive.Min()));
        var last = Math.Max(first + 1, (int)Math.Ceiling(Math.Log10(positive.Max())));
        var ticks = Enumerable
            .Range(first, last - first + 1)
            .Select(power => PlotTick.Of(Math.Pow(10, power)));
        return new PlotAxis(
            title,
            Math.Pow(10, first),
            Math.Pow(10, last),
            IsLogarithmic: true,
            [.. ticks]
        );
    }

    /// <summary>Returns the position of a value on the axis, from 0 to 1.</summary>
    public double PositionOf(double value)
    {
        value = Math.Clamp(value, Min, Max);
        return IsLogarithmic
            ? Math.Log(value / Min) / Math.Log(Max / Min)
            : (value - Min) / (Max - Min);
    }
}

/// <summary>A labelled value on an axis.</summary>
internal sealed record PlotTick(double At, string Text)
{
    public static PlotTick Of(double value) =>
        new(value, value.ToString("#,0.######", CultureInfo.InvariantCulture));
}
