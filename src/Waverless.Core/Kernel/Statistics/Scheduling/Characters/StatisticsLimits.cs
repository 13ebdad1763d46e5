namespace Waverless.Scheduling.Characters;

/// <summary>Limits for the statistics that a node keeps about functions.</summary>
internal static class StatisticsLimits
{
    /// <summary>
    /// Maximum number of functions and apps with statistics. No statistics are kept for further
    /// ones.
    /// </summary>
    public const int FunctionsMax = 1024;

    /// <summary>Maximum size in bytes of the function statistics in a load report.</summary>
    public const int ReportBytesMax = 640;

    /// <summary>
    /// Lower bound of the size limit for function statistics in a load report, in bytes. The limit
    /// shrinks as the cluster grows, but never below this value.
    /// </summary>
    public const int ReportBytesMin = 160;

    /// <summary>
    /// Maximum count of a bucket in a report. Higher counts are reduced to this value.
    /// </summary>
    public const uint CountMax = 1_000_000;

    /// <summary>Number of seconds after which the weight of a recorded value has halved.</summary>
    public const int HalfLifeSeconds = 30;

    /// <summary>
    /// Number of seconds after which the statistics of a function are removed if it has not run on
    /// any node.
    /// </summary>
    public const int RetentionSeconds = 600;
}
