using Waverless.Kv;
using Waverless.Repartitioning;

namespace Waverless.Workflows;

/// <summary>Exports, erases and moves the outcomes of requests with their workflow.</summary>
internal sealed class RequestRecords()
    : RecordKind(RequestOutcome.Prefix, RecordExport.Unordered, null),
        IMovableKind
{
    public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
        record.Key.ToString().Split('/') is [_, var function, var id, _]
            ? WorkflowDirectory.ClaimOfId(owner, function, id)
            : default;

    public async ValueTask<IEnumerable<Relocation>> PlaceAsync(
        RecordPlacement placement,
        KvKey key,
        KvEntry? entry
    )
    {
        if (entry is null || key.ToString().Split('/') is not [_, var function, var id, _])
        {
            return [placement.To(placement.At, key, null)];
        }

        var (app, engine) = (placement.App, placement.Store.Engine);
        var location = new WorkflowLocation(
            engine,
            app.Partitions,
            new(placement.Store.App, function),
            id
        );
        var status = (await location.ReadAsync(default)).Status is { } stored
            ? await WorkflowPlacement.WithKeyAsync(app, new(engine, location.Home), stored)
            : null;
        var home = status?.HomeIn(placement.Next) ?? placement.Next.DirectoryOf(id);
        return [placement.To(home.Number, key, entry)];
    }
}
