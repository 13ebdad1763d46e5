using Microsoft.Extensions.DependencyInjection;
using Waverless.Compatibility;
using Waverless.Hosting.Cluster;
using Waverless.Hosting.Connectors;
using Waverless.Hosting.Health;
using Waverless.Hosting.Views;
using Waverless.Invocations;
using Waverless.Nodes;
using Waverless.Runtime.Managed;

namespace Waverless.Hosting;

/// <summary>Selects the services of a host at its level of defaults.</summary>
internal static class HostAdapters
{
    public static void AddTo(IServiceCollection services)
    {
        Add<IStartupRules>(
            (on, _) => on.StrictStartup ? new StrictStart() : new LenientStart(on.Traps)
        );
        Add<IScriptTyping>(
            (on, _) => on.TypedScripts ? new TypedScriptDefaults() : new UntypedScriptDefaults()
        );
        Add<IJsonScope>(
            (on, _) => on.UseHostJson ? new HostJsonScope() : new OwnJsonScope(on.Traps)
        );
        Add<IErasedTenantRule>(
            (on, _) => on.RefuseErasedTenants ? new RefusedTenants() : new RevivedTenants()
        );
        Add((on, _) => new ConnectorDefaults(on.StrictMessageFormats, on.StrictDelivery));
        Add<IHistoryEraser>(
            (on, host) =>
                on.EraseHistory ? new HistoryEraser(host) : new KeptHistory(host, on.Traps)
        );
        Add((on, _) => new HostJson());
        services.AddSingleton<IFunctionInvoker>(provider =>
            provider
                .GetRequiredService<NodeSource>()
                .Select<INodeInvoker>(
                    node =>
                        node.Parts.Settings.Behaviors.AuthorizeUsers
                            ? new AuthorizingInvoker(node.Invoker, provider)
                            : node.Invoker,
                    inner => new DeferredInvoker(inner)
                )
        );

        void Add<T>(Func<Behaviors, IServiceProvider, T> select)
            where T : class =>
            services.AddSingleton(host => select(host.GetRequiredService<Behaviors>(), host));
    }

    /// <summary>Returns null before 1.2, where a start replays no workflows.</summary>
    public static ReplayCheck? CreateReplayCheck(Node node) =>
        node.Parts.Settings.Behaviors.StrictReplay ? new(node, node.Parts.Time) : null;

    /// <summary>Returns null before 1.3, where a stuck workflow waits for its next check.</summary>
    public static StuckWorkflowRetry? CreateWorkflowRetry(Node node) =>
        node.Parts.Settings.Behaviors.ScopedWorkflows ? new(node, node.Parts.Time) : null;
}
