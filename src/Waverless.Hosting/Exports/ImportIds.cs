using System.Buffers;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Hosting.Exports;

/// <summary>Keeps the ids of imported events, and prevents the target from issuing them again.</summary>
/// <remarks>An id contains a revision, so the target's revisions must be above those of the ids.</remarks>
internal sealed class ImportIds(ScopeStore store) : IDisposable
{
    private const ulong RevisionMax = 1UL << 53;

    private readonly Dictionary<PartitionId, ulong> _highest = [];
    private readonly HashSet<PartitionId> _homes = [];
    private readonly Dictionary<PartitionId, ulong> _afterKeys = [];
    private readonly UniqueNames _names = new();

    // The lines whose ids belong to stored events of other tenants.
    private HashSet<long> _taken = [];

    public void Dispose() => _names.Dispose();

    /// <exception cref="FormatException">An id is not valid.</exception>
    public void Add(ImportLine line, WorkItem item)
    {
        if (item.Event?.Source is { } id)
        {
            Reserve(id.Source, id.Revision);
            if (store.Scope.Tenant is not null)
            {
                _homes.Add(item.Target.Partition);
                AddName(line.Number, item.Target, id);
            }
        }
        else if (item.Kind is { } kind)
        {
            foreach (var (source, revision) in kind.CommitsIn(item.Records[0]))
            {
                Reserve(source, revision);
            }
        }
    }

    /// <summary>Raises the revisions of the partitions that are behind the source. Changes no data.</summary>
    public async Task ReserveAsync()
    {
        foreach (var (source, revision) in _highest)
        {
            // A partition that the app gets later continues above the revisions of all others.
            var app = await store.FindAppAsync(source.App);
            var (partition, skip) = (app.IdOf(source.Number % app.Layout.Count), new Commit());
            skip.Relocate(revision);
            if (
                await ReadRevisionAsync(partition) < revision
                && await store.CommitAsync(partition, skip) < revision
            )
            {
                throw ScopeStore.Unavailable(
                    $"The owner of {partition} cannot keep the ids of imported events. Update all nodes."
                );
            }
        }

        // Events with the same id would share their recorded calls.
        foreach (var home in _homes)
        {
            using var snapshot = await ScopeSnapshot.OpenAsync(store, home);
            await snapshot
                .EventsAsync(other => AddName(0, other.Target, other.Stored.Id))
                .CountAsync();
        }

        _taken =
        [
            .. _names
                .FindDuplicates(store.Token)
                .Where(one => one.First == 0)
                .Select(one => one.Line),
        ];
    }

    /// <summary>Returns an event as the target stores it. All keys must have been written.</summary>
    public async ValueTask<EventRecord> AdoptAsync(ImportLine line, WorkItem item)
    {
        var (record, isOfSet) = (item.Event!, item.Target.Function == KeySet.Lane);
        return record with
        {
            Source = isOfSet || _taken.Contains(line.Number) ? null : record.Source,
            KeyRevision = isOfSet
                ? SetRecords.ImportedRevisionOf(record)
                : await FindKeyRevisionAsync(item),

            // With a depth, the id of a timer's event is compared with the new revisions of markers.
            Cascade = new(0, 0, 0, record.Kind == EventKind.Timer ? 0 : record.Cascade.Depth),
        };
    }

    private async ValueTask<ulong> FindKeyRevisionAsync(WorkItem item)
    {
        if (!item.Event!.Kind.IsKeyChange())
        {
            return 0;
        }

        var (home, key) = (item.Target.Partition, new KvKey(item.Event.Key));
        if (item.IsKeyCurrent is { } isCurrent)
        {
            var app = await store.FindAppAsync(home.App);
            var read = await store.Node.Engine.GetAsync(
                app.IdOf(app.Layout.PartitionOf(key.Span)),
                key,
                default,
                new ArrayBufferWriter<byte>(),
                store.Token
            );
            if (read.Found)
            {
                return isCurrent ? read.Number : read.Number - 1;
            }
        }

        return _afterKeys.TryGetValue(home, out var revision)
            ? revision
            : _afterKeys[home] = await ReadRevisionAsync(home) + 1;
    }

    private async Task<ulong> ReadRevisionAsync(PartitionId partition)
    {
        using var snapshot = await ScopeSnapshot.OpenAsync(store, partition);
        return snapshot.Reader.Number;
    }

    private void AddName(long line, OutboxTarget target, EventId id) =>
        _names.Add(line, $"{target.Partition}/{target.Function}/{id}", []);

    private void Reserve(PartitionId source, ulong revision)
    {
        if (revision >= RevisionMax)
        {
            throw new FormatException();
        }

        if (store.Node.Catalog.Current.Apps.ContainsKey(source.App))
        {
            _highest[source] = Math.Max(revision, _highest.GetValueOrDefault(source));
        }
    }
}
