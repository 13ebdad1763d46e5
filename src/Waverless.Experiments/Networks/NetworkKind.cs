namespace Waverless.Experiments.Networks;

/// <summary>Ways to simulate a slow network between nodes.</summary>
internal enum NetworkKind
{
    /// <summary>Network namespaces and Linux traffic control.</summary>
    Tc,

    /// <summary>A relay that runs in the CLI process and delays the traffic.</summary>
    Relay,
}
