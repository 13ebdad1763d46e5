using Microsoft.Extensions.DependencyInjection;
using Waverless.Nodes;
using Waverless.Search;
using Waverless.Sql;

namespace Waverless.Hosting;

/// <summary>Registers <see cref="IBulkActions"/>.</summary>
internal static class BulkRegistration
{
    public static void Add(IServiceCollection services)
    {
        services.AddSingleton(provider =>
        {
            var source = provider.GetRequiredService<NodeSource>();
            return new BulkActions(() =>
                ServicesOf(source.Node, ContextServices.FindOutbox(provider))
            );
        });
        services.AddSingleton<IBulkActions>(provider => new JoinedBulkActions(
            provider.GetRequiredService<BulkActions>(),
            provider.GetRequiredService<NodeSource>(),
            ContextServices.FindOutbox(provider)
        ));
    }

    private static BulkServices ServicesOf(Node node, IWorkOutbox? outbox) =>
        new(
            node.Commits,
            node.Readiness,
            new(node.Jobs, node.DeadLetters, (Waverless.Events.DeadLetters)node.OwnDeadLetters),
            new(node.Commits, node.Workflows),
            outbox
        );
}
