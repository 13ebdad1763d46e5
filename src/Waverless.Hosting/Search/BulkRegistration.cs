using Microsoft.Extensions.DependencyInjection;
using Waverless.Nodes;
using Waverless.Search;

namespace Waverless.Hosting;

/// <summary>Registers <see cref="IBulkActions"/>.</summary>
internal static class BulkRegistration
{
    public static void Add(IServiceCollection services)
    {
        services.AddSingleton(provider =>
        {
            var source = provider.GetRequiredService<NodeSource>();
            return new BulkActions(() => ServicesOf(source.Node));
        });
        services.AddSingleton<IBulkActions>(provider => provider.GetRequiredService<BulkActions>());
    }

    private static BulkServices ServicesOf(Node node) =>
        new(
            node.Commits,
            node.Readiness,
            new(node.Jobs, node.DeadLetters, (Waverless.Events.DeadLetters)node.OwnDeadLetters),
            new(node.Commits, node.Workflows)
        );
}
