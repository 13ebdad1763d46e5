using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Repartitioning;

/// <summary>Copies the records of one partition to their places in the next layout.</summary>
/// <remarks>
/// Each commit requires and replaces a token that this partition has in the written partition. The tokens are
/// read before any record, so a former owner cannot overwrite a copy with an older value. The token in the
/// partition itself contains the position of the scan. After a failure, create a new instance.
/// </remarks>
internal sealed class RecordCopier(
    LayoutStore store,
    DeployedApp app,
    int at,
    LayoutPlan plan,
    LayoutParts parts
)
{
    private const int BatchBytesMax = 1024 * 1024;

    // Number of records that are placed at the same time. A record can need reads from other nodes.
    private const int ReadsMax = 32;

    private readonly (KeyArea Area, KvRange Range)[] _ranges = RangesOf(parts.Plugins);
    private readonly RecordPlacement _placement = new(store, app, at, plan, parts);
    private readonly byte[] _token = TokenOf(at);
    private readonly ulong[] _tokens = new ulong[plan.Involved];
    private readonly List<Relocation> _batch = [];
    private int _batchBytes;

    // The index in _ranges, followed by the next key.
    private byte[] _position = [0];
    private KvKey? _nextChange;

    public bool IsScanned => _position[0] >= _ranges.Length;

    /// <summary>Number of times that all marks of changed records have been read.</summary>
    public int Passes { get; private set; }

    /// <summary>Omits the ranges without a kind, so that earlier releases can continue the copy.</summary>
    public static (KeyArea Area, KvRange Range)[] RangesOf(Plugins plugins) =>
        [
            (KeyArea.Data, KvRange.Prefix(default)),
            .. RelocationMarks
                .Movable.Where(prefix =>
                    plugins.Of<IMovableKind>().Any(kind => kind.Prefix.Span.StartsWith(prefix.Span))
                )
                .Select(prefix => (KeyArea.System, KvRange.Prefix(prefix))),
        ];

    /// <summary>Returns a commit that gives all sources of a plan new tokens in one partition.</summary>
    /// <remarks>Without them, a late commit of a cancelled plan could claim that its scan was done.</remarks>
    public static Commit ResetTokens(LayoutPlan plan)
    {
        var commit = LayoutStore.NewCommit();
        for (var source = 0; source < plan.Layout.Count; source++)
        {
            commit.Put(TokenOf(source), [0], KeyArea.System);
        }

        return commit;
    }

    public async Task OpenAsync()
    {
        var tokens = await Enumerable
            .Range(0, _tokens.Length)
            .Select(partition => store.GetRecordAsync(partition, _token).AsTask())
            .AllEndedAsync();
        foreach (var (partition, token) in tokens.Index())
        {
            _tokens[partition] = token?.Number ?? 0;
        }

        _position = tokens[at]?.Value.ToArray() ?? _position;
    }

    /// <summary>Copies a page of records, or of changed records. Returns whether more are waiting.</summary>
    public async Task<bool> CopyNextAsync()
    {
        if (IsScanned)
        {
            return await CopyChangesAsync();
        }

        var (area, range) = _ranges[_position[0]];
        var page = await store.ScanAsync(
            at,
            area,
            _position.Length == 1 ? range : range.ContinueAt(new KvKey(_position.AsMemory(1)))
        );
        await CopyAsync(page.Entries.Select(entry => _placement.OfAsync(area, entry.Key, entry)));
        _position = page.Next is { } next
            ? [_position[0], .. next.Span]
            : [(byte)(_position[0] + 1)];
        if (page.Entries.Count > 0 || IsScanned)
        {
            await CommitAsync(at, LayoutStore.NewCommit());
        }

        return true;
    }

    private async Task<bool> CopyChangesAsync()
    {
        var (all, isWhole) = (RelocationMarks.All(RelocationMark.Changed), _nextChange is null);
        var marks = await store.ScanAsync(
            at,
            KeyArea.System,
            all.ContinueAt(_nextChange ?? all.From)
        );
        var records = marks.Entries.Select(mark => RelocationMarks.RecordOf(mark.Key)).ToList();
        var parents = records
            .Where(record => record.Area == KeyArea.System)
            .Select(record =>
                (parts.Plugins.KindOf(record.Key.Span) as IMovableKind)?.ParentOf(record.Key.Span)
            )
            .OfType<byte[]>()
            .Select(parent => (KeyArea.System, new KvKey(parent)));
        await CopyAsync(records.Union(parents).Select(ReadAsync));
        var done = LayoutStore.NewCommit();
        foreach (var mark in marks.Entries)
        {
            done.DeleteIfRevision(mark.Key.Span, mark.Number, KeyArea.System);
        }

        await CommitChangesAsync(at, done);
        _nextChange = marks.Next;
        Passes += _nextChange is null ? 1 : 0;
        return _nextChange is not null || !isWhole;
    }

    private async Task<IEnumerable<Relocation>> ReadAsync((KeyArea Area, KvKey Key) record) =>
        await _placement.OfAsync(
            record.Area,
            record.Key,
            await store.GetAsync(at, record.Area, record.Key)
        );

    private async Task CopyAsync(IEnumerable<Task<IEnumerable<Relocation>>> placements)
    {
        foreach (var started in placements.Chunk(ReadsMax))
        {
            await AddAsync((await started.AllEndedAsync()).SelectMany(relocations => relocations));
        }

        await FlushAsync();
    }

    private async ValueTask AddAsync(IEnumerable<Relocation> relocations)
    {
        foreach (var relocation in relocations)
        {
            // A key appears in the copy and in its marks.
            var bytes =
                relocation.Copies.Sum(copy => copy.Entry.Value.Length)
                + (4 * relocation.Key.Span.Length);
            if (_batchBytes + bytes > Math.Min(BatchBytesMax, parts.Limits.BatchBytesMax / 4))
            {
                await FlushAsync();
            }

            _batch.Add(relocation);
            _batchBytes += bytes;
        }
    }

    /// <summary>
    /// Writes the copies of the batch, and deletes outdated ones. A copy is listed in the mark of its
    /// original for as long as it may exist.
    /// </summary>
    private async Task FlushAsync()
    {
        var (before, after) = (LayoutStore.NewCommit(), LayoutStore.NewCommit());
        var commits = new SortedDictionary<int, Commit>();
        foreach (var record in _batch)
        {
            var (mark, known) = await ReadMarkAsync(record);
            var wanted = record.Copies.Select(copy => (copy.Partition, copy.Entry.Key)).ToList();
            var outdated = known.Except(wanted).ToList();
            mark = Mark(before, record, mark, [.. wanted, .. outdated]);
            if (outdated.Count > 0)
            {
                Mark(after, record, mark, wanted);
            }

            foreach (var (partition, key) in outdated)
            {
                To(partition).Delete(key.Span, record.Area);
                To(partition)
                    .Delete(
                        RelocationMarks.KeyOf(RelocationMark.Incoming, record.Area, key.Span),
                        KeyArea.System
                    );
            }

            foreach (var (partition, entry) in record.Copies)
            {
                AddCopy(To(partition), record, entry);
            }

            if (
                record.Area == KeyArea.Data
                && DerivedKeys.IsPerPartition(record.Key.Span)
                && IPartitionSummary.Of(parts.Plugins, record.Key.ToString()) is not null
            )
            {
                before.Put(KeyOf(RelocationMark.Summary, record), default, KeyArea.System);
            }
        }

        _batch.Clear();
        _batchBytes = 0;
        await CommitChangesAsync(at, before);
        await commits.Select(one => CommitAsync(one.Key, one.Value)).AllEndedAsync();
        Failpoints.Hit(Failpoint.RepartitionCopied);
        await CommitChangesAsync(at, after);

        Commit To(int partition) =>
            commits.TryGetValue(partition, out var commit)
                ? commit
                : commits[partition] = LayoutStore.NewCommit();
    }

    private void AddCopy(Commit commit, Relocation record, KvEntry copy)
    {
        commit.Put(
            RelocationMarks.KeyOf(RelocationMark.Incoming, record.Area, copy.Key.Span),
            RelocationMarks.OriginOf(at, record.Area, record.Key),
            KeyArea.System
        );
        commit.Relocate(copy.Number);
        commit.Put(record.Area, copy);
        commit.Relocate(0);
    }

    private static byte[] TokenOf(int source) =>
        [.. RelocationMarks.Prefix, (byte)'t', (byte)source];

    private static byte[] KeyOf(RelocationMark mark, Relocation record) =>
        RelocationMarks.KeyOf(mark, record.Area, record.Key.Span);

    private async ValueTask<(
        KvKey? Mark,
        ImmutableArray<(int Partition, KvKey Key)> Copies
    )> ReadMarkAsync(Relocation record) =>
        (
            await store.GetRecordAsync(at, KeyOf(RelocationMark.Outgoing, record))
            ?? await store.GetRecordAsync(at, KeyOf(RelocationMark.Referenced, record))
        )
            is { } mark
            ? (
                mark.Key,
                BinaryFields.Read(
                    mark.Value,
                    reader =>
                        reader.ReadList(() =>
                            (
                                (int)reader.ReadByte(),
                                new KvKey(reader.ReadBytes(reader.Read7BitEncodedInt()))
                            )
                        )
                )
            )
            : (default(KvKey?), []);

    /// <summary>Replaces the mark of a record. Returns its key, or null if the record needs none.</summary>
    private static KvKey? Mark(
        Commit commit,
        Relocation record,
        KvKey? earlier,
        List<(int Partition, KvKey Key)> copies
    )
    {
        if (earlier is { } replaced)
        {
            commit.Delete(replaced.Span, KeyArea.System);
        }

        if (!record.IsLeaving && copies.Count == 0)
        {
            return null;
        }

        var key = KeyOf(
            record.IsLeaving ? RelocationMark.Outgoing : RelocationMark.Referenced,
            record
        );
        var value = BinaryFields.Write(writer =>
            writer.WriteList(
                copies,
                copy =>
                {
                    writer.Write((byte)copy.Partition);
                    writer.Write7BitEncodedInt(copy.Key.Span.Length);
                    writer.Write(copy.Key.Span);
                }
            )
        );
        commit.Put(key, value, KeyArea.System);
        return new KvKey(key);
    }

    private Task CommitChangesAsync(int partition, Commit commit) =>
        commit.MutationCount == 0 ? Task.CompletedTask : CommitAsync(partition, commit);

    private async Task<ulong> CommitAsync(int partition, Commit commit)
    {
        LayoutStore.Require(commit, _token, _tokens[partition]);
        commit.Put(_token, _position, KeyArea.System);
        return _tokens[partition] = await store.CommitAsync(partition, commit, plan.Epoch);
    }
}
