using System.Text;
using Waverless.Apps;
using Waverless.Entities.Maintenance;
using Waverless.Entities.Storing;
using Waverless.Events;
using Waverless.Exports;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Repartitioning;
using Waverless.Tenancy;
using Waverless.Timers;

namespace Waverless.Hosting.Exports;

/// <summary>Writes the checked lines of an export to a closed and empty scope.</summary>
internal sealed class Importer(ScopeStore store, ImportFile file, ImportCheck check)
{
    private readonly Dictionary<PartitionId, Commit> _commits = [];
    private readonly HashSet<(PartitionId, KvKey)> _states = [];
    private readonly List<OrderedLine> _ordered = [];

    public static async Task<DataProgress> RunAsync(
        ScopeStore store,
        Stream source,
        ImportOptions options
    )
    {
        ArgumentNullException.ThrowIfNull(source);
        await store.OpenAsync();
        using var file = new ImportFile(
            4L * Math.Max(store.Node.Commits.Limits.BatchBytesMax, BlobStore.ChunkBytes)
        );
        await file.LoadAsync(source, store.Token);
        var check = new ImportCheck(store, file, options);
        await check.RunAsync();
        return await store.ChangeAsync(async () =>
        {
            var isResumed = store.Node.Commits.Closures.Active.Any(one =>
                one.Scope == store.Scope && one.Kind != ClosureKind.Check
            );
            await (options.Replace || isResumed ? Task.CompletedTask : DemandEmptyAsync(store));
            await store.CloseAsync(ClosureKind.Import);
            await new ScopeEraser(store).ClearAsync();
            await new Importer(store, file, check).WriteAsync(options.DataOnly);
            await store.ReopenAsync();
        });
    }

    private static async Task DemandEmptyAsync(ScopeStore store)
    {
        // The first search keeps a mistaken call from disturbing the target.
        var isClosed = store.Node.Commits.Closures.Active.Any(one => one.Scope == store.Scope);
        var used =
            (isClosed ? null : await FindUsedAsync(store, await store.ListPartitionsAsync()))
            ?? await FindUsedAsync(store, await store.CloseAsync(ClosureKind.Check));
        if (used is not null)
        {
            await (store.Closure is null ? Task.CompletedTask : store.ReopenAsync());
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
                .Where(one => !IndexKeys.Contains(TenantKeys.Local(one.Key.Span)))
                .Select(_ => "keys")
                .Concat(
                    snapshot
                        .RecordsAsync()
                        .Where(one => !TimerKeys.IsOfTenant(one.Key.Span))
                        .Select(one => $"{RecordOwner.KindOf(one.Key.Span)}s")
                        .Where(kind => kind is "timers" or "workflows" or "jobs")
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
                await WriteKeyAsync(line);
            }
            else if (line.Type == "work" && !isDataOnly && await check.PlaceAsync(line) is var item)
            {
                if (item.IsOrdered)
                {
                    _ordered.Add(
                        new(
                            item.Target.Partition,
                            item.Order.Revision,
                            item.Order.Ordinal,
                            line.Offset,
                            line.Number
                        )
                    );
                }
                else
                {
                    await WriteWorkAsync(item);
                }
            }
        }

        await FlushAsync();
        await WriteOrderedAsync();
    }

    /// <summary>Gives events and records new revisions that compare like the exported ones.</summary>
    private async Task WriteOrderedAsync()
    {
        var previous = (HasEvents: false, HasRecords: false);
        foreach (
            var commit in _ordered
                .GroupBy(one => one.Partition)
                .SelectMany(all =>
                    all.OrderBy(one => (one.Revision, one.Ordinal)).GroupBy(one => one.Revision)
                )
        )
        {
            var kinds = (commit.Any(one => one.Ordinal >= 0), commit.Any(one => one.Ordinal < 0));
            await (kinds != previous || kinds == (true, true) ? FlushAsync() : Task.CompletedTask);
            previous = kinds;
            foreach (var line in commit)
            {
                file.MoveTo(line.Offset, line.Number);
                await WriteWorkAsync(await check.PlaceAsync(file.Read()));
            }
        }

        await FlushAsync();
    }

    private async ValueTask WriteKeyAsync(ImportLine line)
    {
        var app = await check.AppOfAsync(line);
        var key = ImportedKey.Of(store, app, line);
        if (key.Entry.DeadlineMs != 0 && key.Entry.DeadlineMs <= store.Node.Foundation.Tasks.NowMs)
        {
            return;
        }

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
            LayoutStore.Put(await CommitOfAsync(key.Partition), KeyArea.Data, entry);
        }
    }

    /// <summary>Records that the indexes are complete. Other tenants can share that record.</summary>
    private async Task WriteStateAsync(StoredApp app, ImportedKey first, EntityKind kind)
    {
        var (key, commit) = (
            first.Prefixed(kind.Area + IndexKeys.State),
            await CommitOfAsync(first.Partition)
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
        await FlushAsync(first.Partition);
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
            await CommitOfAsync(key.Partition)
        );
        commit.RequirePresent(BlobKeys.Owner(blob.Id.Span), KeyArea.System);
        LayoutStore.Put(commit, KeyArea.Data, key.Entry with { Value = blob.Encode() });
        store.CountKey(blob.Encode());
        await FlushAsync(key.Partition);
    }

    private async ValueTask WriteWorkAsync(WorkItem item)
    {
        var (partition, function, _, _, _) = item.Target;
        var commit = await CommitOfAsync(partition);
        store.CountRecord();
        if (item.Event is not { } record)
        {
            AddRecord(commit, item.Records[0]);
            return;
        }

        if (item.Order.Revision == ulong.MaxValue && JobTag.Of(record) is { Caller: null } job)
        {
            store.Node.Commits.Jobs.Enqueued(
                commit,
                partition,
                function,
                record,
                job,
                item.Target.DueMs
            );
        }

        // The ids and revisions of the source can be those of other events here.
        AddEvent(
            commit,
            item.Target,
            record with
            {
                Source = null,
                KeyRevision = 0,
                Cascade = new(0, 0, 0, record.Cascade.Depth),
            }
        );
        if (item.Records.Count > 0)
        {
            var ordinal = commit.EventCount - 1;
            var prefix = ScopeEvent.CallsOf(
                function,
                new(partition, await FlushAsync(partition), ordinal)
            );
            foreach (var call in item.Records)
            {
                LayoutStore.Put(
                    await CommitOfAsync(partition),
                    KeyArea.System,
                    call with
                    {
                        Key = $"{prefix}{call.Key}",
                    }
                );
            }
        }
    }

    private static void AddRecord(Commit commit, KvEntry entry)
    {
        if (TimerKeys.IsTimer(entry.Key.Span))
        {
            TimerChange.Move(
                commit,
                entry.Key.Span.ToArray(),
                TimerRecord.Decode(entry.Value.Span)!
            );
        }
        else
        {
            LayoutStore.Put(
                commit,
                KeyArea.System,
                entry.Key.Span.StartsWith(SetRecords.Prefix)
                    ? SetRecords.WithoutRevision(entry)
                    : entry
            );
        }
    }

    private static void AddEvent(Commit commit, OutboxTarget target, EventRecord record)
    {
        var (_, function, state, dueMs, priority) = target;
        if (HeldEvent.IsDebounced(record) && state is EventState.Ready or EventState.Delayed)
        {
            // An arrival gets a new slot, and merges with its replacement.
            record =
                state == EventState.Ready
                    ? HeldEvent.Arriving(record, new(default, default), priority)
                    : record;
            (state, dueMs, priority) = HeldEvent.Arrival;
        }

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

    private async ValueTask<Commit> CommitOfAsync(PartitionId partition)
    {
        if (_commits.TryGetValue(partition, out var commit) && !store.IsFull(commit))
        {
            return commit;
        }

        await (
            commit is not null ? FlushAsync(partition)
            : _commits.Count >= PartitionId.CountMax ? FlushAsync()
            : Task.CompletedTask
        );
        return _commits[partition] = store.Closure!.NewCommit();
    }

    private async Task FlushAsync()
    {
        foreach (var partition in _commits.Keys.ToList())
        {
            await FlushAsync(partition);
        }
    }

    private async Task<ulong> FlushAsync(PartitionId partition)
    {
        _commits.Remove(partition, out var commit);
        commit!.FollowsEvent = true;
        var revision = await store.CommitAsync(partition, commit);
        store.Report();
        return revision;
    }

    /// <summary>A line whose item <see cref="WorkItem.IsOrdered"/>. A record has the ordinal -1.</summary>
    private readonly record struct OrderedLine(
        PartitionId Partition,
        ulong Revision,
        int Ordinal,
        long Offset,
        long Number
    );
}
