namespace Waverless.Cli.Experiments.Networks;

/// <summary>Ways to simulate a slow network between nodes.</summary>
internal enum NetworkKind
{
    /// <summary>Network namespaces and Linux traffic control.</summary>
    Tc,

    /// <summary>A relay in the process of the tool.</summary>
    Relay,
}
