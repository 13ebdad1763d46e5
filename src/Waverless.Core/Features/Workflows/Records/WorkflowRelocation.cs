using Microsoft.Extensions.Logging;
using Waverless.Kv;
using Waverless.Repartitioning;
using Waverless.Tenancy;

namespace Waverless.Workflows;

/// <summary>Moves the status of a workflow with its history, and creates its pointer.</summary>
internal sealed partial class WorkflowRelocation(RecordPlacement placement)
{
    public async Task<IEnumerable<Relocation>> OfAsync(KvEntry status)
    {
        var (own, pointers) = (new List<Relocation>(), new List<RecordCopy>());
        var from = placement.Plan.Layout.ToPartitioner(placement.Store.App, 0, []);
        foreach (
            var (partition, entry) in await WorkflowPlacement.OfWorkflowAsync(
                placement.App,
                placement.Next,
                placement.Store.Engine,
                placement.Store.IdOf(placement.At),
                status.Key
            )
        )
        {
            if (WorkflowPlacement.OfPointer(from, entry.Key.Span) is not { } existing)
            {
                own.Add(placement.To(partition, entry.Key, entry));
                if (entry.Key == status.Key)
                {
                    WarnIfWithoutTenant(entry);
                }

                if (partition == placement.At && entry.Key == status.Key)
                {
                    await placement.ReplaceAsync(status, entry.Value);
                }
            }
            else if (await placement.Store.GetAsync(existing, KeyArea.System, entry.Key) is null)
            {
                // A pointer that exists moves by itself.
                pointers.Add(new(partition, entry));
            }
        }

        return own.Select(one =>
            one.Key == status.Key ? one with { Copies = [.. one.Copies, .. pointers] } : one
        );
    }

    private void WarnIfWithoutTenant(KvEntry status)
    {
        if (
            placement.App.Manifest.Tenancy is not null
            && WorkflowScan.Read(placement.Store.IdOf(placement.At), status)
                is { Key: null, HasEnded: false } flow
            && placement.App.TryFind(flow.Function.Function, out var function)
            && function.NeedsTenant()
            && placement.IsFirstWarning($"workflow/{flow.Function.Function}")
        )
        {
            LogWithoutTenant(
                placement.Parts.Logger,
                placement.Store.App,
                flow.Function.Function,
                flow.Id
            );
        }
    }

    [LoggerMessage(
        1515,
        LogLevel.Warning,
        "Running workflows of '{App}/{Function}', such as '{Id}', have no tenant, so no tenant can find or "
            + "signal them. End them in the dashboard or in TenantScope.BeginAcross(), and start them again "
            + "for their tenants."
    )]
    private static partial void LogWithoutTenant(
        ILogger logger,
        string app,
        string function,
        string id
    );
}
