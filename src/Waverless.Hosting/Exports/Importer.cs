using System.Text;
using Waverless.Apps;
using Waverless.Entities.Keys;
using Waverless.Entities.Maintenance;
using Waverless.Entities.Storing;
using Waverless.Events;
using Waverless.Exports;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Repartitioning;

namespace Waverless.Hosting.Exports;

/// <summary>Writes the checked lines of an export to a closed and empty scope.</summary>
internal sealed class Importer(ScopeStore store, ImportFile file, ImportCheck check)
{
    /// <summary>Limits the length of a line, whose import takes several times its size.</summary>
    private const int LinesPerHeap = 12;

    private readonly ImportBuffer _buffer = new(store);
    private readonly HashSet<(PartitionId, KvKey)> _states = [];

    // The blobs of large payloads whose events are still in the buffer.
    private readonly List<KvBlobWriter> _payloads = [];

    public static async Task<DataProgress> RunAsync(
        ScopeStore store,
        Stream source,
        ImportOptions options
    )
    {
        ArgumentNullException.ThrowIfNull(source);
        await store.OpenAsync();
        using var file = new ImportFile(
            Math.Min(
                4L * Math.Max(store.Node.Commits.Limits.BatchBytesMax, BlobStore.ChunkBytes),
                Math.Min(
                    GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / LinesPerHeap,
                    Array.MaxLength
                )
            )
        );
        await file.LoadAsync(source, store.Token);
        using var check = new ImportCheck(store, file, options);
        await check.RunAsync();
        return await store.ChangeAsync(async () =>
        {
            var isResumed = store.Node.Commits.Lockouts.Active.Any(one =>
                one.Scope == store.Scope && one.Kind != LockoutKind.Check
            );
            await (options.Replace || isResumed ? Task.CompletedTask : DemandEmptyAsync(store));
            await check.Ids.ReserveAsync();
            await store.CloseAsync(LockoutKind.Import);
            await check.Pauses.StoreAsync();
            await new ScopeEraser(store).ClearAsync();
            await new Importer(store, file, check).WriteAsync(options.DataOnly);
            await store.ReopenAsync();
        });
    }

    private static async Task DemandEmptyAsync(ScopeStore store)
    {
        // The first search keeps a mistaken call from disturbing the target.
        var isClosed = store.Node.Commits.Lockouts.Active.Any(one => one.Scope == store.Scope);
        var used =
            (isClosed ? null : await FindUsedAsync(store, await store.ListPartitionsAsync()))
            ?? await FindUsedAsync(store, await store.CloseAsync(LockoutKind.Check));
        if (used is not null)
        {
            await (store.Lockout is null ? Task.CompletedTask : store.ReopenAsync());
            throw new InvalidOperationException(
                $"Nothing was imported, because the {store.Scope} has {used}. "
                    + "To delete its data and work, use Replace or --replace."
            );
        }
    }

    private static async Task<string?> FindUsedAsync(ScopeStore store, List<PartitionId> partitions)
    {
        foreach (var partition in partitions)
        {
            using var snapshot = await ScopeSnapshot.OpenAsync(store, partition);
            var found = await snapshot
                .KeysAsync()
                .Where(one => !DerivedKeys.Contains(TenantKeys.Local(one.Key.Span)))
                .Select(_ => "keys")
                .Concat(
                    snapshot
                        .RecordsAsync()
                        .Where(one => store.Plugins.KindOf(one.Key.Span)!.IsInUse(one.Key.Span))
                        .Select(one => $"{RecordKinds.NameOf(one.Key.Span)}s")
                )
                .Concat(
                    snapshot
                        .EventsAsync()
                        .Where(one => one.Stored.Record.Kind != EventKind.Timer)
                        .Select(_ => "events")
                )
                .FirstOrDefaultAsync();
            if (found is not null)
            {
                return $"{found} in '{partition.App}'";
            }
        }

        return null;
    }

    private async Task WriteAsync(bool isDataOnly)
    {
        file.MoveTo(0, 1);
        while (file.Read() is { Type: not "end" } line)
        {
            if (line.Type is "key" or "blob")
            {
                await WriteKeyAsync(line, isExpired: false);
            }
            else if (
                line.Type == "work"
                && !isDataOnly
                && await check.PlaceAsync(line) is { IsOrdered: false } item
                && !check.HasExpired(item)
            )
            {
                await WriteWorkAsync(line, item, isContinued: false);
            }
        }

        await _buffer.FlushAsync();
        try
        {
            await WriteOrderedAsync();
        }
        finally
        {
            await ReleasePayloadsAsync();
        }

        // The store processes a passed deadline at once, so the exported events must precede it.
        foreach (var (offset, number) in check.Expired.Read())
        {
            file.MoveTo(offset, number);
            var late = file.Read();
            await (
                late.Type == "work"
                    ? WriteWorkAsync(late, await check.PlaceAsync(late), isContinued: false)
                    : WriteKeyAsync(late, isExpired: true)
            );
        }

        await _buffer.FlushAsync();
    }

    /// <summary>Gives events and records new revisions that compare like the exported ones.</summary>
    private async Task WriteOrderedAsync()
    {
        var previous = (HasEvents: false, HasRecords: false);
        foreach (var commit in check.Order.ReadCommits())
        {
            var kinds = (commit[^1].IsEvent, !commit[0].IsEvent);
            await (
                kinds != previous || kinds == (true, true)
                    ? _buffer.FlushAsync()
                    : Task.CompletedTask
            );
            previous = kinds;
            foreach (var (_, offset, number) in commit)
            {
                file.MoveTo(offset, number);
                var line = file.Read();
                await WriteWorkAsync(
                    line,
                    await check.PlaceAsync(line),
                    isContinued: kinds == (true, true)
                );
            }

            if (_payloads.Count > 0)
            {
                await _buffer.FlushAsync();
                await ReleasePayloadsAsync();
            }
        }

        await _buffer.FlushAsync();
    }

    private async ValueTask WriteKeyAsync(ImportLine line, bool isExpired)
    {
        var app = await check.AppOfAsync(line);
        var key = ImportedKey.Of(store, app, line);
        if (check.HasExpired(key) != isExpired)
        {
            return;
        }

        key = isExpired ? key with { Kind = null, Indexes = [] } : key;
        if (line.Type == "blob")
        {
            await WriteBlobAsync(line, key);
            return;
        }

        if (key.Kind is { } kind && _states.Add((key.Partition, key.Prefixed(kind.Area))))
        {
            await WriteStateAsync(app, key, kind);
        }

        store.CountKey(key.Entry.Value);
        foreach (var entry in key.Entries)
        {
            (await _buffer.CommitOfAsync(key.Partition)).Put(KeyArea.Data, entry);
        }
    }

    /// <summary>Records that the indexes are complete. Other tenants can share that record.</summary>
    private async Task WriteStateAsync(StoredApp app, ImportedKey first, EntityKind kind)
    {
        var (key, commit) = (
            first.Prefixed(kind.Area + IndexKeys.State),
            await _buffer.CommitOfAsync(first.Partition)
        );
        if (store.Scope.Tenant is null || !first.Prefix.Span.IsEmpty)
        {
            commit.Put(key.Span, kind.CompleteState);
            return;
        }

        var entities = new HostEntityStore(store.Node.StoredKeys(app.Name), store.Token).Open(
            app.Layout,
            first.Partition.Number
        );
        var (batch, state) = (new KvBatch(), await IndexState.ReadAsync(entities, key));
        state.Require(batch, key);
        await kind.PrepareWriteAsync(entities, batch, state, [], []);
        commit.Append(batch.Commit);
        await _buffer.FlushAsync(first.Partition);
    }

    private async Task WriteBlobAsync(ImportLine line, ImportedKey key)
    {
        await using var writer = store.Node.Writes.Blobs.OpenWrite(key.Partition, key.Entry.Key);
        (writer.ContentType, writer.FileName) = (line.Text("contentType"), line.Text("fileName"));
        foreach (var chunk in file.ReadChunks())
        {
            await writer.WriteAsync(chunk, store.Token);
        }

        var (blob, commit) = (
            (await writer.CompleteAsync(store.Token)).Descriptor,
            await _buffer.CommitOfAsync(key.Partition)
        );
        commit.RequirePresent(BlobKeys.Owner(blob.Id.Span), KeyArea.System);
        commit.Put(KeyArea.Data, key.Entry with { Value = blob.Encode() });
        store.CountKey(blob.Encode());
        await _buffer.FlushAsync(key.Partition);
    }

    private async ValueTask WriteWorkAsync(ImportLine line, WorkItem item, bool isContinued)
    {
        var (partition, function, _, _, _) = item.Target;
        var commit = await _buffer.CommitOfAsync(partition, isContinued);
        store.CountRecord();
        if (item.Event is not { } record)
        {
            item.Kind!.Import(commit, item.Records[0]);
            return;
        }

        if (item.Order.Revision == ulong.MaxValue)
        {
            foreach (var records in store.Plugins.Of<IEventRecords>())
            {
                records.Deliver(commit, item.Target, record);
            }
        }

        record = await check.Ids.AdoptAsync(line, item);
        if (record.Stored is { } reference)
        {
            PayloadStore.Attach(commit, reference, await WritePayloadAsync(partition, reference));
        }

        AddEvent(commit, item.Target, record);
        if (item.Records.Count > 0)
        {
            var ordinal = commit.EventCount - 1;
            var prefix = ScopeEvent.CallsOf(
                function,
                record.Source ?? new(partition, await _buffer.FlushAsync(partition), ordinal)
            );
            foreach (var call in item.Records)
            {
                (await _buffer.CommitOfAsync(partition, isContinued)).Put(
                    KeyArea.System,
                    call with
                    {
                        Key = $"{prefix}{call.Key}",
                    }
                );
            }
        }
    }

    private async Task<KvBlob> WritePayloadAsync(PartitionId partition, PayloadRef reference)
    {
        var writer = store.Node.Writes.Payloads.OpenWrite(partition, reference, isAccepted: true);
        _payloads.Add(writer);
        foreach (var chunk in file.ReadChunks(ImportLine.PayloadType))
        {
            await writer.WriteAsync(chunk, store.Token);
        }

        return await writer.CompleteAsync(store.Token);
    }

    private async Task ReleasePayloadsAsync()
    {
        foreach (var writer in _payloads)
        {
            await writer.DisposeAsync();
        }

        _payloads.Clear();
    }

    private void AddEvent(Commit commit, OutboxTarget target, EventRecord record)
    {
        foreach (var records in store.Plugins.Of<IEventRecords>())
        {
            (target, record) = records.Import(target, record);
        }

        var (_, function, state, dueMs, priority) = target;
        if (target.Once is { } once)
        {
            commit.AddEventOnce(
                once,
                null,
                Encoding.UTF8.GetBytes(function),
                state,
                dueMs,
                priority,
                record
            );
        }
        else
        {
            commit.AddEvent(
                EventCondition.Always,
                default,
                null,
                Encoding.UTF8.GetBytes(function),
                state,
                dueMs,
                priority,
                record
            );
        }
    }
}
