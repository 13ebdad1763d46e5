using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Tenancy;

/// <summary>Keeps a job in a batch from replacing the status of another tenant's job.</summary>
internal static class GivenJobIds
{
    public static bool AreIn(ContextRule contexts, IReadOnlyList<Message>? messages) =>
        contexts.Tenants is not null && messages?.Any(message => message.HasGivenId) == true;

    /// <summary>Returns null if no id belongs to another tenant. The messages must be bound.</summary>
    public static async ValueTask<string?> FindErrorAsync(
        IStorageEngine engine,
        CatalogSnapshot catalog,
        ContextRule contexts,
        string app,
        CommitOrigin origin
    )
    {
        foreach (
            var message in origin.Messages!.Where(one =>
                one.HasGivenId && contexts.Tenants is not null
            )
        )
        {
            var tenant = message.ContextWith(catalog, app, origin.Context).Baggage.Compartment;
            var id = new JobId(message.Job!.Key, message.PartitionIn(catalog, app));
            if (
                await new RecordReader(engine, id.Home).ReadEntryAsync(
                    JobRecords.StoreKeyOf(id.Key)
                )
                    is { } stored
                && JobJson.Read(id, stored.Value)?.Tenant != tenant
            )
            {
                return $"The job id '{id}' is in use. Create an id for each job with IJobs.NewId.";
            }

            // A job in transit has no status yet.
            if (JobId.KeyFor(tenant, id.Key) != id.Key)
            {
                return $"The job id '{id}' was not created for this tenant. Call IJobs.NewId in its scope.";
            }
        }

        return null;
    }
}
