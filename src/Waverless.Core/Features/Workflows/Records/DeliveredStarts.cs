using System.Text;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Repartitioning;

namespace Waverless.Workflows;

/// <summary>Makes the starts visible that a repartitioning forwards.</summary>
internal sealed class DeliveredStarts(StartMarkers starts) : IEventMover
{
    /// <summary>Stores the markers of the starts that outboxes have delivered during the pause.</summary>
    public async Task BeginAsync(EventForwarding events, ulong fence, uint epoch)
    {
        var (store, app, at, to) = (events.Store, events.App, events.At, events.Next);
        var names = app
            .Manifest.Functions.Where(one => one.IsWorkflow)
            .SelectMany(one => one.FormerNames.Append(one.Name));
        foreach (var function in names)
        {
            var query = new EventQuery(function, EventState.Ready) { BytesMax = 1024 * 1024 };
            await foreach (
                var stored in store
                    .EventsAsync(at, EventForwarding.PageMax, query)
                    .SelectMany(page => page)
            )
            {
                if (
                    stored.Position.Revision >= fence
                    || EventRecord.Decode(stored.Record.Span) is not { Source: not null } record
                    || WorkflowInput.Of(record) is not { IsStart: true } start
                )
                {
                    continue;
                }

                var id = Encoding.UTF8.GetString(record.OrderingKey.Span);
                var marker = await store.GetRecordAsync(
                    at,
                    StartMarkers.KeyOf(function, id, start.Restarts)
                );

                // A turn keeps a marker whose revision is above that of its start.
                var commit = new Commit();
                commit.Relocate(1);
                starts.Add(commit, new(store.IdOf(at), function, EventState.Ready, 0, 0), record);
                if (marker is null && commit.MutationCount > 0)
                {
                    await store.CommitAsync(to.DirectoryOf(id).Number, commit, epoch);
                }
            }
        }
    }
}
