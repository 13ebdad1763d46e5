using Waverless.Cli.Nodes;

namespace Waverless.Cli.Dev;

/// <summary>One or more nodes that run the apps under development.</summary>
internal interface IDevNodes : IAsyncDisposable
{
    /// <summary>Base address for calls of functions.</summary>
    Uri Url { get; }

    /// <summary>Client for a running node.</summary>
    /// <exception cref="ToolException">No node is running.</exception>
    NodeClient Client { get; }

    /// <summary>Marks the nodes as ready. Called once the apps are deployed.</summary>
    Task ServeAsync(CancellationToken ct);
}
