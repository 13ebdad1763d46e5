using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Jobs;

/// <summary>Keeps a job in a batch from replacing the status of another tenant's job.</summary>
internal sealed class GivenJobIds(CommitPipeline commits) : IMessageStage
{
    public bool NeedsLookup(string app, IReadOnlyList<Message> messages) =>
        messages.Any(message => message.HasGivenId);

    public async ValueTask<MessageLookup> LookUpAsync(
        string app,
        CommitOrigin origin,
        CancellationToken ct
    ) =>
        await FindErrorAsync(app, origin) is { } error
            ? new([], CommitResult.Rejected(CommitRejection.IdempotencyKeyReused, error))
            : new(origin.Messages!);

    private async ValueTask<string?> FindErrorAsync(string app, CommitOrigin origin)
    {
        var (engine, catalog) = (commits.Engine, commits.Catalog);
        foreach (var message in origin.Messages!.Where(one => one.HasGivenId))
        {
            var tenant = message.ContextWith(catalog, app, origin.Context).Baggage.Tenant;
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
