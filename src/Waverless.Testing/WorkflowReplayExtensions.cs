using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Exports;
using Waverless.Flow;
using Waverless.Hosting.Exports;
using Waverless.Hosting.Health;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Waverless.Testing;

/// <summary>Checks new code against the workflows of another host, before it is deployed there.</summary>
public static class WorkflowReplayExtensions
{
    /// <summary>
    /// Replays the unfinished workflows of an export with this host's code. Runs no step and no function.
    /// </summary>
    /// <remarks>
    /// The export replaces the app's data, and the app stays paused. The export of a tenant replaces only
    /// that tenant's data, and all apps stay paused.
    /// </remarks>
    /// <param name="host">The host with the new code.</param>
    /// <param name="app">Name of the app.</param>
    /// <param name="export">An export of the app, or of a tenant.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>The number of replayed workflows.</returns>
    /// <exception cref="FailedEventsException">
    /// The code cannot continue some workflows, or passes other values to their recorded calls and steps.
    /// </exception>
    public static async Task<int> ReplayWorkflowsAsync(
        this WaverlessTestHost host,
        string app,
        Stream export,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(host);
        using var allTenants = TenantScope.BeginAcross();
        var node = host.Services.GetRequiredService<Node>();
        await host.Flow.PauseAsync(FlowTarget.ForApp(app), ct);
        await ImportAsync(host, node, app, export, ct);

        var layout = node.Catalog.Current.Apps[app].Partitions;
        var (count, mismatches) = (0, new List<Workflow>());
        foreach (
            var home in Enumerable.Range(0, layout.Count).Select(number => layout.IdOf(number))
        )
        {
            foreach (var run in await FindUnfinishedAsync(node, home, ct))
            {
                ct.ThrowIfCancellationRequested();
                count++;
                var result = await WorkflowReplay.RunAsync(node, host.Time, run, home);
                if ((result.IsCompleted ? result.Text : result.Error) is { Length: > 0 } reason)
                {
                    var tenant = WorkflowIds.TenantOf(run.StoredId) is null
                        ? ""
                        : $" (tenant '{run.PartitionKey}')";
                    mismatches.Add(
                        run with
                        {
                            State = WorkflowState.NeedsAttention,
                            Error = reason + tenant,
                            StackTrace = null,
                        }
                    );
                }
            }
        }

        return mismatches is [] ? count : throw new FailedEventsException([], mismatches);
    }

    private static async Task ImportAsync(
        WaverlessTestHost host,
        Node node,
        string app,
        Stream export,
        CancellationToken ct
    )
    {
        using var file = new ImportFile(Array.MaxLength);
        await file.LoadAsync(export, ct);
        var options = new ImportOptions { Replace = true };
        if (
            file.TryRead()?.Text("tenant") is not { Length: > 0 } tenant
            || host.Services.GetService<ITenants>() is not { } tenants
        )
        {
            var exports = host.Services.GetRequiredService<IAppExports>();
            await exports.ImportAsync(app, file.Rewind(), options, progress: null, ct);
            return;
        }

        // The export of a tenant contains its work in all apps.
        foreach (var name in node.Catalog.Current.Apps.Keys)
        {
            await host.Flow.PauseAsync(FlowTarget.ForApp(name), ct);
        }

        await tenants.ImportAsync(tenant, file.Rewind(), options, progress: null, ct);
    }

    private static async Task<IEnumerable<Workflow>> FindUnfinishedAsync(
        Node node,
        PartitionId home,
        CancellationToken ct
    )
    {
        var prefix = Encoding.UTF8.GetBytes(WorkflowKeys.StatusPrefix);
        var statuses = await new RecordReader(node.Engine, home).ReadRecordsAsync(prefix, ct);
        return statuses
            .Select(entry => WorkflowScan.Read(home, entry))
            .OfType<Workflow>()
            .Where(run => !run.HasEnded);
    }
}
