using System.Runtime.CompilerServices;
using System.Text;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Search;

/// <summary>Finds the workflows whose start waits in a queue, and that may have no status yet.</summary>
internal static class QueuedStarts
{
    public static async IAsyncEnumerable<FoundWork> FindAsync(
        IStorageEngine engine,
        DeployedApp app,
        SearchFilter filter,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        for (var number = 0; number < app.Partitions.Count; number++)
        {
            var store = new RecordReader(engine, app.Partitions.IdOf(number));
            foreach (
                var marker in await store.ReadRecordsAsync(
                    Encoding.UTF8.GetBytes(StartMarkers.Prefix),
                    ct
                )
            )
            {
                if (
                    StartMarkers.Parse(marker.Key.Span) is not var (function, id)
                    || (filter.Function ?? function) != function
                )
                {
                    continue;
                }

                var location = await new WorkflowLocation(
                    engine,
                    app.Partitions,
                    new(app.Manifest.Name, function),
                    id
                ).ReadAsync(ct);
                if (
                    await location.OrQueuedAsync(ct) is { } run
                    && FoundWork.Of(run, WorkflowKeys.StatusOf(function, id)) is var work
                    && filter.Matches(work)
                )
                {
                    yield return work;
                }
            }
        }
    }
}
