using Waverless.Flow;
using Waverless.Kv;
using Waverless.Outputs;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Waverless.Hosting.Outputs;

internal sealed class WorkOutputs(NodeSource source, OutputSignals signals) : IWorkOutputs
{
    private AmbientTenant? Caller =>
        source.Commits.Contexts.Tenants is { } tenants ? AmbientTenant.As(tenants.IdType) : null;

    public WorkOutput OfJob(string id) => OfJob(id, Caller);

    /// <summary>Selects a job of a tenant, or for null of any tenant.</summary>
    public WorkOutput OfJob(string id, AmbientTenant? caller)
    {
        ArgumentNullException.ThrowIfNull(id);
        return new StoredOutput(source.Node, signals, $"job '{id}'", FindAsync);

        async ValueTask<OutputStatus?> FindAsync(CancellationToken ct)
        {
            var job = await source.Node.Jobs.FindAsync(id, ct);
            if (caller is { } tenant && job?.IsVisibleTo(tenant, source.Commits.Catalog) == false)
            {
                tenant.Demand(nameof(IWorkOutputs));
                return null;
            }

            return job is null
                ? null
                : new(job.Function.App, OutputAddress.Of(job), job.HasEnded ? job.State : null)
                {
                    Attempts = job.Attempts,
                    KeepsOutput = job.KeepsOutput,
                };
        }
    }

    public WorkOutput OfWorkflow(string workflow, string id)
    {
        ArgumentNullException.ThrowIfNull(id);
        var (function, caller, commits) = (
            NodeWorkflows.AddressOf(workflow),
            Caller,
            source.Commits
        );
        return new StoredOutput(
            source.Node,
            signals,
            $"workflow '{id}' of '{function}'",
            async ct =>
            {
                await commits.OpenAsync(source.Readiness, function.App, ct);
                var stored = caller is { } tenant
                    ? await new TenantWorkflows(commits.Engine, commits.Catalog).FindIdAsync(
                        function,
                        id,
                        tenant,
                        ct
                    )
                    : id;
                return await StatusOfAsync(
                    await source.Node.Workflows.FindStoredAsync(function, stored, ct),
                    ct
                );
            }
        );
    }

    /// <summary>Selects a workflow that a user may read, but no later run of another owner.</summary>
    public WorkOutput OfOwned(Workflow known) =>
        new StoredOutput(
            source.Node,
            signals,
            $"workflow '{known.Id}' of '{known.Function}'",
            async ct =>
            {
                var run = await source.Node.Workflows.FindStoredAsync(
                    known.Function,
                    known.StoredId,
                    ct
                );
                return run?.Context.Baggage.Owner == known.Context.Baggage.Owner
                    ? await StatusOfAsync(run, ct)
                    : null;
            }
        );

    private async ValueTask<OutputStatus?> StatusOfAsync(Workflow? run, CancellationToken ct)
    {
        if (run is null)
        {
            return null;
        }

        var name = await WorkflowNames.FindAsync(
            source.Commits.Engine,
            source.Commits.Catalog,
            run.Function,
            run.StoredId,
            ct
        );
        return new(name.App, OutputAddress.Of(run, name.Function), run.HasEnded ? run.State : null)
        {
            Rewound = run.Rewound ?? [],
        };
    }
}
