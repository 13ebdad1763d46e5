using System.Net;
using Waverless.Cli.Children;
using Waverless.Experiments.Networks;

namespace Waverless.Cli.Experiments.Networks;

/// <summary>
/// A network that connects nodes on this machine, limits their bandwidth and adds a delay. The limits
/// do not apply to the tool's HTTP requests. Node ids start at 1.
/// </summary>
internal interface ILimitedNetwork : IAsyncDisposable
{
    NetworkKind Kind { get; }

    NetworkLimits Limits { get; }

    /// <summary>Addresses on which the nodes listen for each other, in the order of their ids.</summary>
    IReadOnlyList<IPEndPoint> Addresses { get; }

    /// <summary>Returns the number of bytes that the nodes have sent to each other.</summary>
    long CountBytes();

    /// <summary>Returns the settings with which a node uses this network.</summary>
    NodeSettings Attach(NodeSettings node);
}
