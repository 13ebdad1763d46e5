namespace Waverless.Cli.Experiments;

/// <summary>Groups of experiments that can be run separately.</summary>
internal enum ExperimentPart
{
    /// <summary>Experiments that run the same workloads in each runtime.</summary>
    Runtimes,

    /// <summary>Experiments that run a sample app for notes on one node.</summary>
    Notes,

    /// <summary>
    /// Experiments that run a sample app for notes on three nodes, once with each scheduler.
    /// </summary>
    Cluster,
}
