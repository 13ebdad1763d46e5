using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Exports;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Kv.Transfer;
using Waverless.Nodes;
using Waverless.Runtime;
using Waverless.Tenancy;

namespace Waverless.Hosting.Exports;

/// <inheritdoc/>
internal sealed class HostTenants(NodeSource nodes, IServiceProvider services) : ITenants
{
    private Node Node => nodes.Node;

    public Task<IReadOnlyList<string>> ListAsync(CancellationToken ct = default) =>
        Node.Tenants.ListAsync(ct);

    public Task<IReadOnlyList<TenantStorageUsage>> GetUsageAsync(
        string tenant,
        CancellationToken ct = default
    ) => Node.Tenants.GetUsageAsync(tenant, ct);

    public async Task<DataProgress> ExportAsync(
        string tenant,
        Stream destination,
        IProgress<DataProgress>? progress = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        return await Exporter.RunAsync(
            new(services, Select(tenant, isRead: true), progress, ct),
            destination
        );
    }

    public async Task<DataProgress> ImportAsync(
        string tenant,
        Stream source,
        ImportOptions? options = null,
        IProgress<DataProgress>? progress = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        return await Importer.RunAsync(
            new(services, Select(tenant, isRead: false), progress, ct),
            source,
            options ?? new()
        );
    }

    public async Task<DataProgress> EraseAsync(
        string tenant,
        IProgress<DataProgress>? progress = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        var retention = services
            .GetRequiredService<IOptions<WaverlessOptions>>()
            .Value.HistoryRetention;
        return await ScopeEraser.EraseTenantAsync(
            new(services, Select(tenant, isRead: false), progress, ct),
            retention
        );
    }

    private DataScope Select(string tenant, bool isRead)
    {
        var key = Node.Tenants.Respell(TenantIds.Encode(tenant));
        if (!isRead || Node.Tenants.Respell(AmbientTenant.Current.Key) != key)
        {
            NodeTenants.RequireAcross(
                $"The {(isRead ? "export" : "import or erasure")} of the tenant '{tenant}'"
            );
        }

        // The run's event belongs to its sender, so the run could neither commit nor be retried.
        return
            !isRead
            && InvocationResources.Running is { Gate.IsClosed: false, Call: var call }
            && IsStartedBy(key, call)
            ? throw new InvalidOperationException(
                $"Work that the tenant '{tenant}' has started cannot erase or import that tenant, because "
                    + "the work would delete itself. From this function, send the tenant's id in a message "
                    + "to another function with [AcrossTenants], and make the call there."
            )
            : new(null, key);
    }

    private static bool IsStartedBy(string? tenant, Invocation? call) =>
        call is not null
        && (
            call.Context.Baggage.Tenant == tenant
            || call.CurrentBaggage.Tenant == tenant
            || IsStartedBy(tenant, call.Parent)
        );
}

/// <inheritdoc/>
internal sealed class AppExports(IServiceProvider services) : IAppExports
{
    public async Task<DataProgress> ExportAsync(
        string app,
        Stream destination,
        IProgress<DataProgress>? progress = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        return await Exporter.RunAsync(new(services, Select(app), progress, ct), destination);
    }

    public async Task<DataProgress> ImportAsync(
        string app,
        Stream source,
        ImportOptions? options = null,
        IProgress<DataProgress>? progress = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        return await Importer.RunAsync(
            new(services, Select(app), progress, ct),
            source,
            options ?? new()
        );
    }

    private DataScope Select(string app)
    {
        ArgumentNullException.ThrowIfNull(app);
        if (services.GetService<TenantSettings>() is not null)
        {
            NodeTenants.RequireAcross($"The export or import of the app '{app}'");
        }

        return NameRules.RefuseApp(app) is { } error
            ? throw new ArgumentException(error, nameof(app))
            : new(app, null);
    }
}
