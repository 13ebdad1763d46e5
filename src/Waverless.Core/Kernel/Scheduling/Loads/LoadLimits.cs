namespace Waverless.Scheduling.Loads;

/// <summary>Limits and intervals of load reports.</summary>
internal static class LoadLimits
{
    /// <summary>
    /// Interval in milliseconds at which a node measures its load and reads the reports of other
    /// nodes.
    /// </summary>
    public const int SampleIntervalMs = 250;

    /// <summary>
    /// Number of measurements after which a load is reported again even if it has not changed.
    /// </summary>
    public const int UnchangedMax = 8;

    /// <summary>
    /// Largest cluster in which nodes send a load report after every measurement. In larger clusters,
    /// nodes report less often to limit the total number of reports.
    /// </summary>
    public const int NodesPerSample = 25;

    /// <summary>
    /// Maximum number of warm apps in a report. The apps with the most instances are reported.
    /// </summary>
    public const int WarmAppsMax = 60;
}
