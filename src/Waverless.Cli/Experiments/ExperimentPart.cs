namespace Waverless.Cli.Experiments;

/// <summary>Groups of experiments that can be run separately.</summary>
internal enum ExperimentPart
{
    /// <summary>The same workloads in each runtime.</summary>
    Runtimes,

    /// <summary>The notes application on one node.</summary>
    Notes,

    /// <summary>The notes application on three nodes, with each scheduler.</summary>
    Cluster,
}
