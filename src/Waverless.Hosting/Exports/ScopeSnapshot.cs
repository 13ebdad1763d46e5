using System.Buffers;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Repartitioning;
using Waverless.Storage.Apply;
using Waverless.Storage.Engine;
using Waverless.Tenancy;
using Waverless.Timers;

namespace Waverless.Hosting.Exports;

/// <summary>A stored event, and the place in which it runs. These differ for an event in an outbox.</summary>
internal sealed record ScopeEvent(PendingEvent Stored, OutboxTarget Target)
{
    /// <summary>Returns the prefix of the calls that the runs of an event have recorded.</summary>
    public static string CallsOf(string function, EventId id) => $"call/{function}/{id}/";

    public string Calls => CallsOf(Target.Function, Stored.Id);
}

/// <summary>Enumerates everything that a scope has in one snapshot of a partition.</summary>
internal sealed class ScopeSnapshot(ScopeStore store, PartitionId id, IReadSnapshot snapshot)
    : IScopeReader,
        IDisposable
{
    private readonly Dictionary<KvKey, bool> _hasPrefix = [];
    private (KvKey Key, bool IsOwned) _decided;

    public PartitionId Id => id;

    public IReadSnapshot Reader => snapshot;

    public static async Task<ScopeSnapshot> OpenAsync(ScopeStore store, PartitionId id) =>
        new(store, id, await store.Node.Engine.SnapshotAsync(id, default, store.Token));

    public void Dispose() => snapshot.Dispose();

    /// <summary>Returns the stored keys, including those of indexes.</summary>
    public async IAsyncEnumerable<KvEntry> KeysAsync()
    {
        var entries =
            store.Scope.Tenant is not { } tenant ? ScanAsync(KvRange.Prefix(default), KeyArea.Data)
            : (await store.FindAppAsync(id.App)).Rules is { } rules
                ? TenantDirectory.ReadAsync(
                    rules,
                    tenant,
                    range => snapshot.ScanAsync(range, KeyArea.Data, store.Token)
                )
            : AsyncEnumerable.Empty<KvEntry>();
        await foreach (var entry in entries)
        {
            yield return entry;
        }
    }

    /// <summary>Returns the expired keys that have yet to trigger their functions.</summary>
    public async IAsyncEnumerable<KvEntry> ExpiredKeysAsync()
    {
        var owner = await store.OwnerInAsync(id.App);
        await foreach (
            var entry in ScanAsync(KvRange.Prefix(new(ExpiredKeys.Prefix.ToArray())))
                .Select(ExpiredKeys.Read)
        )
        {
            if (
                owner.OwnsKey(entry.Key.Span)
                && store.FindExpiryTriggers(id.App, entry.Key).Count > 0
            )
            {
                yield return entry;
            }
        }
    }

    /// <inheritdoc cref="WorkItem.IsKeyCurrent" path="/summary"/>
    public async ValueTask<bool?> IsKeyCurrentAsync(PendingEvent stored)
    {
        var record = stored.Record;
        return
            record.Kind.IsKeyChange()
            && await snapshot.GetAsync(
                new(record.Key),
                KeyArea.Data,
                new ArrayBufferWriter<byte>(),
                store.Token
            )
                is { Found: true } read
            ? read.Number <= (record.KeyRevision == 0 ? stored.Id.Revision : record.KeyRevision)
            : null;
    }

    /// <summary>Returns the system records in the order of their keys.</summary>
    public async IAsyncEnumerable<KvEntry> RecordsAsync()
    {
        var (owner, chunks) = (
            await store.OwnerInAsync(id.App),
            KvRange.Prefix(new(BlobKeys.ChunkPrefix.ToArray()))
        );
        await foreach (
            var entry in ScanAsync(new(default, chunks.From, int.MaxValue))
                .Concat(ScanAsync(new(chunks.To, default, int.MaxValue)))
        )
        {
            if (await IsOwnedAsync(owner, owner.Of(entry)))
            {
                yield return entry;
            }
        }
    }

    /// <inheritdoc cref="IEventRecords.FindUnclaimedAsync" path="/summary"/>
    public async IAsyncEnumerable<KvEntry> UnclaimedAsync()
    {
        if (
            store.Scope.Tenant is not { } tenant
            || (await store.FindAppAsync(id.App)).Rules is null
        )
        {
            yield break;
        }

        foreach (var records in store.Plugins.Of<IEventRecords>())
        {
            await foreach (
                var entry in records.FindUnclaimedAsync(this, tenant, store.Node.Catalog.Current)
            )
            {
                yield return entry;
            }
        }
    }

    void IScopeReader.ReportMissing(string reason) => store.MissingWork = reason;

    IAsyncEnumerable<PendingEvent> IScopeReader.EventsAsync(Action<PendingEvent> skipped) =>
        EventsAsync(other => skipped(other.Stored)).Select(one => one.Stored);

    /// <summary>Returns the events in all states.</summary>
    /// <param name="skipped">Receives the events of other scopes.</param>
    /// <param name="state">The only state to read. Null for all.</param>
    public async IAsyncEnumerable<ScopeEvent> EventsAsync(
        Action<ScopeEvent>? skipped = null,
        EventState? state = null
    )
    {
        var all = KvRange.Prefix(new(SnapshotEvents.Prefix.ToArray()));
        await foreach (
            var entry in ScanAsync(
                all.ContinueAt(new((byte[])[.. all.From.Span, (byte)(state ?? 0)]))
            )
        )
        {
            var (lane, stored) = SnapshotEvents.Read(entry);
            if (lane.State > state)
            {
                yield break;
            }

            var record =
                EventRecord.Decode(stored.Record.Span)
                ?? throw new StorageException(
                    StorageError.NewerFormat,
                    UnreadableEvents.Describe(id, lane.Function, stored.Position)
                );
            var target =
                stored.Target
                ?? new(
                    id,
                    lane.Function,
                    lane.State,
                    stored.Position.DueMs,
                    stored.Position.Priority
                );
            var (found, app) = (
                new ScopeEvent(new(id, stored.Position, lane.State, record), target),
                target.Partition.App
            );
            if (
                app == (store.Scope.App ?? app)
                && await store.OwnerInAsync(app) is var owner
                && owner.Of(target.Function, record) is var claim
                && (app == id.App ? await IsOwnedAsync(owner, claim) : claim.IsOwned)
            )
            {
                yield return found;
            }
            else
            {
                skipped?.Invoke(found);
            }
        }
    }

    /// <summary>Returns the last event that the partition has accepted from each outbox.</summary>
    public IAsyncEnumerable<(PartitionId Source, CommitOrder Last)> AcceptedAsync() =>
        ScanAsync(KvRange.Prefix(new(AcceptedEvents.Prefix.ToArray())))
            .Select(AcceptedEvents.ReadLast);

    /// <summary>Counts the timers and delayed messages of other scopes.</summary>
    public async Task<DeferredCounts> CountOthersAsync()
    {
        var (owner, messages) = (await store.OwnerInAsync(id.App), 0);
        await EventsAsync(_ => messages++, EventState.Delayed).CountAsync();
        return new(
            await ScanAsync(KvRange.Prefix(new(TimerKeys.All.ToArray())))
                .CountAsync(one => !owner.Of(one).IsOwned),
            messages
        );
    }

    /// <summary>Returns the keys of all recorded calls by their <see cref="ScopeEvent.Calls"/>.</summary>
    public async Task<Dictionary<string, List<KvKey>>> ReadCallsAsync() =>
        await ScanAsync(KvRange.Prefix("call/"))
            .Select(entry => entry.Key.ToString())
            .GroupBy(key => key[..(key.LastIndexOf('/') + 1)], key => (KvKey)key)
            .ToDictionaryAsync(calls => calls.Key, calls => calls.ToList());

    public async IAsyncEnumerable<KvEntry> ScanAsync(KvRange range, KeyArea area = KeyArea.System)
    {
        for (KvKey? next = range.From; next is { } from; )
        {
            store.Token.ThrowIfCancellationRequested();
            var page = await snapshot.ScanAsync(range.ContinueAt(from), area, store.Token);
            foreach (var entry in page.Entries)
            {
                yield return entry;
            }

            next = page.Next;
        }
    }

    private async ValueTask<bool> HasPrefixAsync(KvKey prefix) =>
        _hasPrefix.TryGetValue(prefix, out var has)
            ? has
            : _hasPrefix[prefix] = await ScanAsync(KvRange.Prefix(prefix, 1)).AnyAsync();

    private async ValueTask<bool> IsOwnedAsync(RecordOwner owner, RecordClaim claim)
    {
        if (claim.DecidedBy is not { } key)
        {
            return claim.IsOwned;
        }

        if (claim.RareBytes > 0 && !await HasPrefixAsync(new(key.AsMemory(0, claim.RareBytes))))
        {
            return false;
        }

        if (_decided.Key != new KvKey(key))
        {
            var value = new ArrayBufferWriter<byte>();
            var read = await snapshot.GetAsync(new(key), KeyArea.System, value, store.Token);
            _decided = (
                new(key),
                read.Found && owner.Of(new(new(key), value.WrittenMemory, 0)).IsOwned
            );
        }

        return _decided.IsOwned;
    }
}
