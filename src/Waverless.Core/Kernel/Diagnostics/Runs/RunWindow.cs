namespace Waverless.Diagnostics.Runs;

/// <summary>Statistics of the last minute.</summary>
/// <param name="Sum">Totals of the invocations that ended in the period.</param>
/// <param name="Seconds">
/// Length of the period in seconds. It is shorter if the node has just started.
/// </param>
internal readonly record struct RunWindow(RunSum Sum, double Seconds)
{
    public double RatePerSecond => Sum.Invocations / Seconds;
}
