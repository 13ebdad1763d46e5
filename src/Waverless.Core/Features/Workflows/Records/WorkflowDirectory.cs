using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Finds the tenant and the partition of a workflow's messages.</summary>
internal sealed class WorkflowDirectory : IReceiverDirectory
{
    /// <summary>Decides by a stored id. If the id has no tenant, the workflow's status decides.</summary>
    public static RecordClaim ClaimOfId(RecordOwner owner, string function, string id) =>
        owner.Tenant is null || WorkflowIds.TenantOf(id) is not null
            ? owner.Is(WorkflowIds.TenantOf(id))
            : new(false, WorkflowKeys.StatusOf(function, id));

    public string?[] TenantsIn(EventRecord record) =>
        [
            WorkflowInput.Of(record) is null ? null : WorkflowIds.TenantOf(IdOf(record)),
            WorkflowIds.TenantOf(JobTag.Of(record)?.Caller?.Id ?? ""),
        ];

    public RecordClaim? ClaimOf(RecordOwner owner, string function, EventRecord record) =>
        WorkflowInput.Of(record) is null ? null : ClaimOfId(owner, function, IdOf(record));

    public async ValueTask<bool> IsOpenAsync(
        IStorageEngine engine,
        AppCatalog catalog,
        FunctionAddress function,
        string id
    )
    {
        var stored = await WorkflowNames.FindAsync(engine, catalog.Current, function, id, default);
        var status = await WorkflowNames.ReadAsync(engine, catalog.Current, stored, id, default);
        return status is { HasEnded: false };
    }

    public Task<string?>? ReadSenderKeyAsync(EventSite site, EventRecord record) =>
        SenderOf(record) is { } sender
            ? WorkflowPlacement.KeyOfAsync(site.App, site.Engine, sender).AsTask()
            : null;

    public async ValueTask<int> PartitionOfAsync(EventSite site, EventRecord record)
    {
        var (app, to, engine, at, function) = site;
        var id = IdOf(record);
        var location = await new WorkflowLocation(
            engine,
            app.Partitions,
            new(at.App, function),
            id
        ).ReadAsync(default);

        // A message that has not reached its workflow stays behind the messages that have.
        if (
            location.Status is not { } status
            || (to.Epoch != location.Layout.Epoch && location.Home != at)
        )
        {
            return to.DirectoryOf(id).Number;
        }

        status = await WorkflowPlacement.WithKeyAsync(app, new(engine, location.Home), status);
        return status.HomeIn(to).Number;
    }

    private static string IdOf(EventRecord message) =>
        Encoding.UTF8.GetString(message.OrderingKey.Span);

    /// <summary>Returns the workflow that has sent a call or started a child. Otherwise null.</summary>
    private static ReplyAddress? SenderOf(EventRecord record) =>
        WorkflowInput.Of(record) is { IsStart: true } start
            ? start.Parent
            : JobTag.Of(record)?.Caller;
}
