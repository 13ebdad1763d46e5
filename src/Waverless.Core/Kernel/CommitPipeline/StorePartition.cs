using System.Buffers;
using Waverless.Apps;

namespace Waverless.Kv;

/// <inheritdoc/>
internal sealed class StorePartition(
    CommitPipeline commits,
    string app,
    KeyPartitioner layout,
    int number,
    CancellationToken ct
) : IStorePartition
{
    /// <summary>Whether a read fails if an import can have changed its stored keys.</summary>
    public bool RefusesImports { get; init; }

    private PartitionId Id => layout.IdOf(number) with { App = app };

    /// <summary>Reads a page of a range for host code.</summary>
    /// <param name="commits">The node's pipeline.</param>
    /// <param name="app">Name of the app.</param>
    /// <param name="layouts">Layouts of the app.</param>
    /// <param name="number">The partition. Null for all partitions.</param>
    /// <param name="range">The range.</param>
    /// <param name="ct">Cancels the operation.</param>
    public static ValueTask<KvPage> ScanAsync(
        CommitPipeline commits,
        string app,
        AppLayouts layouts,
        int? number,
        KvRange range,
        CancellationToken ct
    )
    {
        var layout = layouts.Stored;
        StorePartition Open(int one) =>
            new(commits, app, layout, one, ct) { RefusesImports = app != PartitionId.MetadataApp };
        if (number is null ? !layouts.IsSpread : !layouts.IsKeyed)
        {
            return Open(number ?? 0).ScanStoredAsync(range);
        }

        return commits.IfOpenAsync(
            app,
            number is { } named
                ? Open(named).ScanAsync(range)
                : MergedScan.ReadPageAsync(
                    layout,
                    layout.PartitionsOf(range.From.Span, range.To.Span),
                    range,
                    commits.Limits,
                    (one, page) => Open(one).ScanStoredAsync(page)
                )
        );
    }

    public async ValueTask<KvEntry?> GetAsync(KvKey key)
    {
        var into = new ArrayBufferWriter<byte>();
        var version = commits.Lockouts.Version;
        var read = await commits.Metrics.Watch(
            app,
            commits.Metrics.Begin(),
            commits.Engine.GetAsync(Id, key, default, into, ct)
        );
        if (RefusesImports && commits.FindImport(app, key.Span, version) is { } import)
        {
            throw new StorageException(StorageError.Unavailable, import.Reason);
        }

        return read.Found
            ? new KvEntry(key, into.WrittenMemory, read.Number, read.DeadlineMs)
            : null;
    }

    public ValueTask<KvPage> ScanAsync(KvRange range) =>
        layout.Count == 1 && number == 0
            ? ScanStoredAsync(range)
            : new OwnedScan(layout, number, ScanStoredAsync).ReadAsync(range);

    public async ValueTask<CommitResult> CommitQuietlyAsync(KvBatch batch)
    {
        batch = batch.MarkFor(commits.Catalog, app);
        var operations = batch.Commit.Mark();
        var result = await commits.CommitQuietlyAsync(Id, batch.Commit, ct);
        batch.Commit.ResetTo(operations);
        return result;
    }

    public async ValueTask<KvPage> ScanStoredAsync(KvRange range)
    {
        var began = commits.Metrics.Begin();
        var version = commits.Lockouts.Version;
        var page = await commits.Engine.ScanAsync(Id, range, default, ct);
        commits.Metrics.RecordScan(app, began, page);
        return RefusesImports && commits.FindImport(Id, range, version) is { } reason
            ? throw new StorageException(StorageError.Unavailable, reason)
            : page;
    }
}
