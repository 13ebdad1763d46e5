using System.Runtime.CompilerServices;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Outputs;

namespace Waverless.Hosting.Outputs;

/// <summary>Reads each item from the store, so that a slow reader needs no buffer.</summary>
internal sealed class StoredOutput(
    Node node,
    OutputSignals signals,
    string name,
    Func<CancellationToken, ValueTask<OutputStatus?>> find
) : WorkOutput
{
    private const int PageChunksMax = 8;
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromMinutes(1);
    private static readonly Backoff Delays = new(
        TimeSpan.FromMilliseconds(50),
        TimeSpan.FromSeconds(1)
    );

    internal override async IAsyncEnumerable<List<WorkOutputItem>> ReadPagesAsync(
        OutputCursor cursor,
        TimeSpan idle,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        CallerContext.Leave();
        using var reader = signals.Subscribe(
            (await RetryAsync(() => FindAsync(ct), ct)).Address.Id
        );
        while (true)
        {
            var changed = reader.Next();
            var (status, items, hasMore) = await RetryAsync(() => ReadAsync(cursor, ct), ct);
            cursor = items is [.., var last] ? last.At : cursor;
            items.RemoveAll(item => status.HasRemoved(item.Step));
            if (status.End is { } state && !hasMore)
            {
                if (!cursor.IsEnd)
                {
                    yield return
                    [
                        .. items,
                        new(
                            cursor with
                            {
                                IsEnd = true,
                            },
                            WorkOutputKind.End,
                            0,
                            state.ToString().ToLowerInvariant()
                        ),
                    ];
                }

                yield break;
            }

            // Work that is retried ends a second time.
            cursor = cursor with
            {
                IsEnd = false,
            };
            yield return items;
            CallerContext.Leave();
            if (node.Foundation.Tasks.IsStopping)
            {
                throw new StorageException(
                    StorageError.Closed,
                    $"This host is stopping. Follow the {name} after the next start, or on another host."
                );
            }

            while (!hasMore && !await changed.EndsWithinAsync(idle, node.Parts.Delays, ct))
            {
                ct.ThrowIfCancellationRequested();
                yield return [];
            }
        }
    }

    private async ValueTask<OutputStatus> FindAsync(CancellationToken ct) =>
        await find(ct)
        ?? throw new InvocationRefusedException(
            InvocationStatus.NotFound,
            $"There is no {name}, or its status is no longer kept."
        );

    private async ValueTask<(OutputStatus, List<WorkOutputItem>, bool HasMore)> ReadAsync(
        OutputCursor cursor,
        CancellationToken ct
    )
    {
        // All items precede the final status, so the status is read first.
        var status = await FindAsync(ct);
        node.Commits.Lockouts.ThrowIfClosed(status.App, status.Address.Tenant);
        var app =
            node.Commits.Catalog.Apps.GetValueOrDefault(status.App)
            ?? throw new StorageException(
                StorageError.Unavailable,
                $"The app '{status.App}' is not deployed on this host."
            );
        var page = await node.Engine.ScanAsync(
            status.Address.HomeIn(app.Partitions),
            status.Address.ChunksFrom(cursor.Position, PageChunksMax),
            ReadOptions.System,
            ct
        );
        var chunks = page
            .Entries.Select(entry => status.Stamp(OutputChunk.Decode(entry.Value)))
            .ToList();
        if (cursor.Position > 0 && chunks.FirstOrDefault()?.Writer != cursor.Writer)
        {
            // The workflow was retried or has a new run, or the store was restored from a backup.
            return (status, [new(default, WorkOutputKind.Reset, 0, "")], true);
        }

        var items = chunks
            .SelectMany(chunk => chunk.ToItems())
            .Where(item => item.At.Position > cursor.Position)
            .ToList();
        if (
            page.Next is null
            && chunks is [.., var last]
            && status.HasReplaced(last)
            && (items is not [] || cursor is { IsReset: false, IsEnd: false })
        )
        {
            // The last attempt has appended nothing, so it has stored no reset.
            items.Add(new(new(last.Last, last.Writer, IsReset: true), WorkOutputKind.Reset, 0, ""));
        }

        return (status, items, page.Next is not null);
    }

    private async ValueTask<T> RetryAsync<T>(Func<ValueTask<T>> read, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        var (value, error) = await new Poll(node.Parts.Delays, Delays)
        {
            Timeout = RetryTimeout,
        }.RepeatAsync(TryAsync, one => one.Error is null || node.Foundation.Tasks.IsStopping, ct);
        return error is null ? value! : throw error;

        async ValueTask<(T? Value, StorageException? Error)> TryAsync()
        {
            try
            {
                return (await read(), null);
            }
            catch (StorageException failure) when (failure.Error == StorageError.Unavailable)
            {
                return (default, failure);
            }
        }
    }
}
