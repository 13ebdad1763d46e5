using Waverless.Apps;
using Waverless.Flow;
using Waverless.Kv;
using Waverless.Tenancy;

namespace Waverless.Workflows;

/// <summary>Finds the stored id for the id that a caller names. See <see cref="WorkflowIds"/>.</summary>
internal readonly struct TenantWorkflows(IStorageEngine engine, CatalogSnapshot catalog)
{
    /// <summary>Returns the id under which a caller's workflow is or would be stored.</summary>
    /// <exception cref="InvalidOperationException">The caller may not name such a workflow.</exception>
    /// <exception cref="StorageException">The store failed.</exception>
    public async ValueTask<string> FindIdAsync(
        FunctionAddress function,
        string id,
        AmbientTenant caller,
        CancellationToken ct
    )
    {
        if (AppOf(function) is not { } app)
        {
            return id;
        }

        if (WorkflowIds.TenantOf(id) is not null)
        {
            throw new ArgumentException(
                $"The workflow id {WorkflowLimits.ValidateId(id)}.",
                nameof(id)
            );
        }

        if (
            app.TryFind(function.Function, out var found)
            && found.Manifest.Tenants == TenantMode.Across
        )
        {
            return caller.Key is null
                ? id
                : throw new InvalidOperationException(
                    $"A tenant cannot name the workflow '{id}', because '{function}' has [AcrossTenants]. "
                        + "Start it without an id, or send a message to a function with [AcrossTenants]."
                );
        }

        if (caller.Key is null)
        {
            // Operators must be able to end the earlier workflows that no tenant has adopted.
            return
                caller.IsAcross
                && await FindAsync(app, function, id, ct) is { } earlier
                && TenantSettings.Parse(earlier.PartitionKey ?? "", app.Manifest.KeyType).Key
                    is var owner
                && (owner is null || owner != earlier.Key)
                ? id
                : throw new InvalidOperationException(
                    $"Each tenant can have a workflow '{id}' of '{function}', but the caller has no tenant. "
                        + "Select one with TenantScope.Begin."
                );
        }

        var own = WorkflowIds.Stored(caller.Key, id);
        return
            await FindAsync(app, function, own, ct) is null
            && (await FindAsync(app, function, id, ct))?.Key == caller.Key
            ? id
            : own;
    }

    /// <summary>Returns the app of a function. Null if the app has no tenants.</summary>
    public DeployedApp? AppOf(FunctionAddress function) =>
        catalog.Apps.GetValueOrDefault(function.App) is { Manifest.Tenancy: not null } app
            ? app
            : null;

    private async ValueTask<Workflow?> FindAsync(
        DeployedApp app,
        FunctionAddress function,
        string id,
        CancellationToken ct
    )
    {
        var location = await WorkflowLocation.FindAsync(engine, catalog, function, id, ct);
        return location.Status is { } status
                ? await WorkflowPlacement.WithKeyAsync(app, new(engine, location.Home), status)
            : WorkflowIds.TenantOf(id) is null ? await location.OrQueuedAsync(ct)
            : null;
    }
}
