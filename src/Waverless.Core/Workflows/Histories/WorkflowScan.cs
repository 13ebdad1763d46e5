using System.Text;
using Waverless.Apps;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>
/// Reads a page of workflows by scanning the partitions of all apps in turn. The page's continuation
/// token consists of the partition and the key at which the scan stopped.
/// </summary>
internal sealed class WorkflowScan(IStorageEngine engine, WorkflowQuery query)
{
    private readonly List<Workflow> _found = [];
    private int _scanned;

    /// <summary>Reads the stored status of a workflow. Null if it is malformed.</summary>
    public static Workflow? Read(PartitionId partition, KvEntry entry) =>
        Encoding.UTF8.GetString(entry.Key.Span).Split('/') is [_, var function, var id, _]
            ? WorkflowJson.Read(new FunctionAddress(partition.App, function), id, entry.Value)
            : null;

    public async ValueTask<WorkflowPage> ReadAsync(CatalogSnapshot catalog, CancellationToken ct)
    {
        var (first, key) = Parse(query.After, catalog);
        var partitions = catalog
            .Apps.Values.Where(app => query.App is null || query.App == app.Manifest.Name)
            .OrderBy(app => app.Manifest.Name, StringComparer.Ordinal)
            .SelectMany(app =>
                Enumerable.Range(0, app.Partitions.Count).Select(n => app.Partitions.IdOf(n))
            )
            .SkipWhile(id => first is { } start && id != start);
        // No id is longer, and the store would reject the range.
        var canMatch =
            Encoding.UTF8.GetByteCount(query.IdPrefix ?? "") <= WorkflowLimits.IdBytesMax;
        foreach (var partition in canMatch ? partitions : [])
        {
            try
            {
                if (await ScanAsync(partition, NamesIn(catalog, partition.App), key, ct) is { } end)
                {
                    return new WorkflowPage(_found, $"{partition.App}/{PlaceOf(partition)}/{end}");
                }
            }
            catch (StorageException silent) when (silent.Error == StorageError.Unavailable)
            {
                // Skip the unavailable partition. The page still contains the workflows of the other
                // partitions.
            }

            key = null;
        }

        return new WorkflowPage(_found, null);
    }

    /// <summary>
    /// Adds the workflows of a partition to the page. Returns the key at which the page ends, or null
    /// if the scan reached the end of the partition.
    /// </summary>
    private async ValueTask<string?> ScanAsync(
        PartitionId partition,
        string[]? names,
        string? before,
        CancellationToken ct
    )
    {
        var prefix =
            WorkflowKeys.StatusPrefix
            + (names is [var function] ? $"{function}/{query.IdPrefix}" : "");
        var range = KvRange.Prefix(prefix) with { Reverse = true, Limit = 100 };
        if (before is not null)
        {
            range = range with { To = before };
        }

        while (true)
        {
            var page = await engine.ScanAsync(partition, range, ReadOptions.System, ct);
            foreach (var entry in page.Entries)
            {
                var key = Encoding.UTF8.GetString(entry.Key.Span);
                _scanned++;
                if (
                    HasId(key)
                    && Read(partition, entry) is { } workflow
                    && names?.Contains(workflow.Function.Function) != false
                    && (query.State is null || query.State == workflow.State)
                )
                {
                    _found.Add(workflow);
                }

                if (
                    _found.Count >= query.Limit
                    || (_found.Count > 0 && _scanned >= WorkflowLimits.ScannedMax)
                )
                {
                    return key;
                }
            }

            if (page.Next is not { } next)
            {
                return null;
            }

            range = range.ContinueAt(next);
        }
    }

    private string[]? NamesIn(CatalogSnapshot catalog, string app) =>
        query.Function is not { } name ? null
        : catalog.TryFind(app, name, out var found)
            ? [found.Manifest.Name, .. found.Manifest.FormerNames]
        : [name];

    private bool HasId(string key) =>
        query.IdPrefix is not { } start
        || (key.Split('/') is [_, _, var id, _] && id.StartsWith(start, StringComparison.Ordinal));

    private static string PlaceOf(PartitionId id) =>
        id.Epoch > PartitionId.PlainEpoch ? $"{id.Number}-{id.Epoch}" : $"{id.Number}";

    private static (PartitionId? Partition, string? Key) Parse(
        string? after,
        CatalogSnapshot catalog
    )
    {
        if (after is null)
        {
            return default;
        }

        var parts = after.Split('/', 3);
        return
            parts.Length == 3
            && int.TryParse(
                parts[1].Split('-')[0],
                System.Globalization.CultureInfo.InvariantCulture,
                out var number
            )
            && (
                !catalog.Apps.TryGetValue(parts[0], out var app)
                || PlaceOf(app.Partitions.IdOf(number)) == parts[1]
            )
            ? (new PartitionId(parts[0], number), parts[2])
            : throw new ArgumentException(
                $"'{after}' is not a valid page token; expected the 'next' value of an earlier page. "
                    + "After an app has been repartitioned, begin with the first page."
            );
    }
}
