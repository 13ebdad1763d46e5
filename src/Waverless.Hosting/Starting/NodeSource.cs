using Microsoft.Extensions.DependencyInjection;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Runtime;

namespace Waverless.Hosting;

/// <summary>Provides the node to services that the host can resolve before its start. Thread-safe.</summary>
/// <remarks>
/// A node gets its id from its database, which the application may still have to create. Such a node is
/// therefore created at its first use. Other nodes are created with this object.
/// </remarks>
internal sealed class NodeSource : INodeSource, IAsyncDisposable
{
    private readonly IServiceProvider _services;
    private readonly DeferredStart _start;

    public NodeSource(IServiceProvider services, DeferredStart start)
    {
        (_services, _start) = (services, start);
        if (start.HasDatabase)
        {
            NodeFactory.Prepare(services);
            start.HasSource = true;
        }
        else
        {
            services.GetRequiredService<Node>();
        }
    }

    /// <exception cref="Cluster.ClusterSetupException">The database cannot be used.</exception>
    public Node Node => _start.Node ?? Create();

    public CommitPipeline Commits => Node.Commits;

    public NodeReadiness Readiness => Node.Readiness;

    /// <summary>Returns a service of the node, or a proxy if the node does not exist yet.</summary>
    public T Select<T>(Func<Node, T> select, Func<Func<T>, T> createProxy)
        where T : class
    {
        T? selected = null;
        return _start.Node is { } node
            ? select(node)
            : createProxy(() => selected ??= select(Node));
    }

    // The container would dispose a late node before the services that have injected this object.
    public ValueTask DisposeAsync() =>
        _start.Node is { HasOwner: true } node ? node.ReleaseAsync() : default;

    private Node Create()
    {
        var node = _services.GetRequiredService<Node>();

        // Services that start after the node's service can rely on deployed apps, also in synchronous calls.
        _start.Resume();
        return node;
    }
}
