using System.Text;
using Waverless.Apps;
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

    public async ValueTask<WorkflowPage> ReadAsync(CatalogSnapshot catalog, CancellationToken ct)
    {
        var (first, key) = Parse(query.After);
        var partitions = catalog
            .Apps.Values.Where(app => query.App is null || query.App == app.Manifest.Name)
            .OrderBy(app => app.Manifest.Name, StringComparer.Ordinal)
            .SelectMany(app =>
                Enumerable
                    .Range(0, app.Partitions.Count)
                    .Select(n => new PartitionId(app.Manifest.Name, n))
            )
            .SkipWhile(id => first is { } start && id != start);
        foreach (var partition in partitions)
        {
            try
            {
                if (await ScanAsync(partition, key, ct) is { } end)
                {
                    return new WorkflowPage(_found, $"{partition.App}/{partition.Number}/{end}");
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
        string? before,
        CancellationToken ct
    )
    {
        var prefix =
            WorkflowRecords.Prefix + (query.Function is { } function ? $"{function}/" : "");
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
                var parts = key.Split('/');
                _scanned++;
                if (
                    parts.Length == 4
                    && WorkflowJson.Read(
                        new FunctionAddress(partition.App, parts[1]),
                        parts[2],
                        entry.Value
                    )
                        is { } workflow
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

    private static (PartitionId? Partition, string? Key) Parse(string? after)
    {
        if (after is null)
        {
            return default;
        }

        var parts = after.Split('/', 3);
        return
            parts.Length == 3
            && int.TryParse(
                parts[1],
                System.Globalization.CultureInfo.InvariantCulture,
                out var number
            )
            ? (new PartitionId(parts[0], number), parts[2])
            : throw new ArgumentException(
                $"'{after}' is not a valid page token; expected the 'next' value of an earlier page."
            );
    }
}
