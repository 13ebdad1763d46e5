namespace Waverless.Experiments.Reports;

/// <summary>A line of a plot.</summary>
/// <param name="Name">Name in the legend.</param>
/// <param name="Points">Points from left to right.</param>
internal sealed record PlotLine(string Name, IReadOnlyList<(double X, double Y)> Points);
