using Microsoft.Extensions.DependencyInjection;
using Waverless.Compatibility;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Sql;

namespace Waverless.Hosting;

/// <summary>Selects the parts of the context that the behaviors of a host include.</summary>
internal static class ContextBehaviors
{
    public static IBaggageSource[] SourcesOf(
        Behaviors behaviors,
        IServiceProvider services,
        Func<CultureSource> cultures
    ) =>
        !behaviors.PropagateContext ? []
        : behaviors.AuthorizeUsers ? [new CallerSource(), new JobOwnerSource(services), cultures()]
        : [new CallerSource(), cultures()];

    /// <summary>Returns null unless the services of the host can join its transactions.</summary>
    public static IWorkOutbox? OutboxOf(IServiceProvider services)
    {
        var behaviors = services.GetRequiredService<Behaviors>();
        foreach (
            var context in behaviors.JoinHostCode ? services.GetServices<ContextRegistration>() : []
        )
        {
            context.ThrowIfReplaced();
        }

        return behaviors.JoinServices ? services.GetService<IWorkOutbox>() : null;
    }

    /// <summary>Completes "UseTenants ..." if an earlier behavior would mix tenants.</summary>
    public static string? FindTenantError(Behaviors behaviors)
    {
        var off = behaviors switch
        {
            { PropagateContext: false } => nameof(Behaviors.PropagateContext),
            { JoinServices: false } => nameof(Behaviors.JoinServices),
            { AuthorizeUsers: false } => nameof(Behaviors.AuthorizeUsers),
            { StrictWorkflowIds: false } => nameof(Behaviors.StrictWorkflowIds),
            _ => null,
        };
        return behaviors.Level < DefaultsLevel.V12
                ? "needs the defaults of 1.2 or later. Call UseDefaults(\"1.3\"), or set 'Waverless:Defaults'"
            : off is not null
                ? $"relies on 'Waverless:Compatibility:{off}', which is false. Remove that setting"
            : null;
    }
}
