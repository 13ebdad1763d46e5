namespace Waverless.Diagnostics.Runs;

/// <summary>Limits of the invocation statistics that a node keeps in memory.</summary>
internal static class RunLimits
{
    /// <summary>
    /// Maximum number of functions with their own statistics. Invocations of further functions are
    /// counted only in the node's totals.
    /// </summary>
    public const int FunctionsMax = 4_096;

    /// <summary>
    /// Maximum number of functions with their own time series. The busiest functions are selected.
    /// </summary>
    public const int TimeSeriesMax = 32;

    /// <summary>Length of a short time step in seconds.</summary>
    public const int StepSeconds = 10;

    /// <summary>
    /// Number of seconds for which a time series keeps data at a resolution of <see cref="StepSeconds"/>.
    /// </summary>
    public const int StepRetentionSeconds = 3_600;

    /// <summary>Length of a long time step in seconds.</summary>
    public const int LongStepSeconds = 300;

    /// <summary>
    /// Number of seconds for which a time series keeps data at a resolution of
    /// <see cref="LongStepSeconds"/>.
    /// </summary>
    public const int LongStepRetentionSeconds = 86_400;

    /// <summary>
    /// Length in seconds of the period that <see cref="RunWindow"/> covers, including the current
    /// time step.
    /// </summary>
    public const int WindowSeconds = 60;
}
