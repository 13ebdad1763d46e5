using Microsoft.Extensions.DependencyInjection;
using Waverless.Cluster;
using Waverless.Cluster.Views;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.Hosting.Views;

/// <summary>Erases the key from the history of every node.</summary>
internal sealed class HistoryEraser(IServiceProvider services)
{
    /// <summary>Returns why the erasure is incomplete, or null.</summary>
    public async Task<string?> EraseAsync(string app, KvKey key, CancellationToken ct)
    {
        var (self, views) = (
            services.GetRequiredService<Node>(),
            services.GetRequiredService<NodeViews>()
        );
        var query = ViewQuery
            .Empty.With(HistoryErasure.App, app)
            .With(HistoryErasure.Key, Convert.ToHexString(key.Span));
        if (self.Cluster is not { } cluster)
        {
            return (await views.ReadAsync(HistoryErasure.ViewName, query, ct)).Message;
        }

        NodeId[] nodes = [.. cluster.PresentNodes().Union([cluster.Self])];
        var errors = await Task.WhenAll(nodes.Select(AskAsync));
        if (errors.FirstOrDefault(error => error is not null) is { } first)
        {
            return first;
        }

        var users = self.Catalog.Current.AppsWithAccessTo(app, includesHost: true);
        await cluster.Erasures.RecordAsync(app, [.. users], nodes, ct);
        return null;

        async Task<string?> AskAsync(NodeId id)
        {
            var response = await views.ReadAsync(
                HistoryErasure.ViewName,
                query.With(NodeViews.NodeArgument, $"{id.Value}"),
                ct
            );
            return response.Message;
        }
    }
}
