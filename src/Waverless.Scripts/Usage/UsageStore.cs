using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Waverless.Kv;

namespace Waverless.Scripts.Usage;

/// <summary>Keeps one total per app in the system area of the metadata partition.</summary>
/// <remarks>
/// Each commit also stores its sequence number under the writer's own key. A commit whose outcome is unknown
/// can therefore be repeated without counting twice.
/// </remarks>
internal sealed class UsageStore(IStorageEngine engine, TimeProvider time, Guid writerId)
{
    private const string Prefix = "scripts/usage/";
    private const string SeriesPrefix = "scripts/series/";
    private const byte Format = 1;
    public const int AppsPerCommit = 64;
    public const int RecordBytes = 1 + (10 * sizeof(long));

    private static readonly PartitionId Partition = new(PartitionId.MetadataApp, 0);

    private KvKey WriterKey => $"scripts/writers/{writerId:N}";

    public async Task<ScriptUsage> ReadAsync(string app, CancellationToken ct)
    {
        using var snapshot = await engine.SnapshotAsync(Partition, ReadOptions.System, ct);
        var total = new ArrayBufferWriter<byte>(RecordBytes);
        return (await snapshot.GetAsync(Prefix + app, KeyArea.System, total, ct)).Found
            ? await WithSeriesAsync(snapshot, app, total.WrittenMemory, ct)
            : new() { Series = $"{app}/" };
    }

    public async Task<Dictionary<string, ScriptUsage>> ReadAllAsync(CancellationToken ct)
    {
        using var snapshot = await engine.SnapshotAsync(Partition, ReadOptions.System, ct);
        var (all, range) = (new Dictionary<string, ScriptUsage>(), KvRange.Prefix(Prefix));
        for (KvKey? next = range.From; next is { } from; )
        {
            var page = await snapshot.ScanAsync(range.ContinueAt(from), KeyArea.System, ct);
            foreach (var entry in page.Entries)
            {
                var app = Encoding.UTF8.GetString(entry.Key.Span[Prefix.Length..]);
                all[app] = await WithSeriesAsync(snapshot, app, entry.Value, ct);
            }

            next = page.Next;
        }

        return all;
    }

    /// <summary>Adds usage once, and returns the new totals. Sequence numbers must rise.</summary>
    public async Task<ScriptUsage[]> AddAsync(
        long sequence,
        IReadOnlyList<(string App, ScriptUsage Usage)> added,
        CancellationToken ct
    )
    {
        while (true)
        {
            ct.ThrowIfCancellationRequested();
            var writer = await GetAsync(WriterKey, ct);
            var records = await Task.WhenAll(added.Select(one => GetAsync(Prefix + one.App, ct)));
            var totals = Array.ConvertAll(records, record => Decode(record.Value.Span));
            if (writer.Read.Found && BitConverter.ToInt64(writer.Value.Span) >= sequence)
            {
                return totals;
            }

            var commit = new Commit();
            for (var index = 0; index < totals.Length; index++)
            {
                if (added[index].Usage != default)
                {
                    var total = new byte[RecordBytes];
                    Encode(totals[index] += added[index].Usage, total);
                    records[index].Replace(commit, total);
                    if (!records[index].Read.Found)
                    {
                        KvKey series = SeriesPrefix + added[index].App;
                        commit.Put(series.Span, Guid.NewGuid().ToByteArray(), KeyArea.System);
                    }
                }
            }

            writer.Replace(commit, BitConverter.GetBytes(sequence));
            if (added.All(one => one.Usage == default) || await TryCommitAsync(commit, ct))
            {
                return totals;
            }
        }
    }

    /// <summary>Returns the writer's last number. Null if there is none, or after closing.</summary>
    public async Task<long?> ReadSequenceAsync(CancellationToken ct) =>
        await GetAsync(WriterKey, ct) is { Read.Found: true } writer
            ? BitConverter.ToInt64(writer.Value.Span)
            : null;

    public Task DeleteAsync(string app, CancellationToken ct) =>
        DeleteKeysAsync([Prefix + app, SeriesPrefix + app], ct);

    /// <summary>Deletes the writer's key. No commit may be in doubt.</summary>
    public Task CloseAsync(CancellationToken ct) => DeleteKeysAsync([WriterKey], ct);

    public static void Encode(in ScriptUsage usage, Span<byte> bytes)
    {
        ReadOnlySpan<long> values =
        [
            usage.Calls,
            usage.Failures,
            usage.ProcessorTime.Ticks,
            usage.PreparationTime.Ticks,
            usage.InputBytes,
            usage.OutputBytes,
            usage.StoreBytes,
            usage.HttpBytes,
            usage.LogBytes,
            usage.CallBytes,
        ];
        bytes[0] = Format;
        for (var index = 0; index < values.Length; index++)
        {
            BinaryPrimitives.WriteInt64LittleEndian(
                bytes[(1 + (index * sizeof(long)))..],
                values[index]
            );
        }
    }

    public static ScriptUsage Decode(ReadOnlySpan<byte> bytes) =>
        bytes switch
        {
            [] => default,
            [Format, ..] and { Length: RecordBytes } => new()
            {
                Calls = At(bytes, 0),
                Failures = At(bytes, 1),
                ProcessorTime = new(At(bytes, 2)),
                PreparationTime = new(At(bytes, 3)),
                InputBytes = At(bytes, 4),
                OutputBytes = At(bytes, 5),
                StoreBytes = At(bytes, 6),
                HttpBytes = At(bytes, 7),
                LogBytes = At(bytes, 8),
                CallBytes = At(bytes, 9),
            },
            _ => throw new StorageException(
                StorageError.NewerFormat,
                "The usage of scripts has an unknown format. Update this node to the release that stored it."
            ),
        };

    private static long At(ReadOnlySpan<byte> bytes, int index) =>
        BinaryPrimitives.ReadInt64LittleEndian(bytes[(1 + (index * sizeof(long)))..]);

    // A total that version 1.1 has begun has an empty id. A restore changes the incarnation.
    private async Task<ScriptUsage> WithSeriesAsync(
        IReadSnapshot snapshot,
        string app,
        ReadOnlyMemory<byte> total,
        CancellationToken ct
    )
    {
        var id = new ArrayBufferWriter<byte>();
        await snapshot.GetAsync(SeriesPrefix + app, KeyArea.System, id, ct);
        var incarnation = (snapshot as ISnapshotIncarnation)?.Incarnation ?? engine.Incarnation;
        return Decode(total.Span) with
        {
            Series = $"{app}/{Convert.ToHexStringLower(id.WrittenSpan)}.{incarnation:x8}",
        };
    }

    private async Task<Record> GetAsync(KvKey key, CancellationToken ct)
    {
        var into = new ArrayBufferWriter<byte>(RecordBytes);
        var read = await engine.GetAsync(Partition, key, ReadOptions.System, into, ct);
        return new(key, read, into.WrittenMemory);
    }

    private Task<bool> DeleteKeysAsync(KvKey[] keys, CancellationToken ct)
    {
        var commit = new Commit();
        Array.ForEach(keys, key => commit.Delete(key.Span, KeyArea.System));
        return TryCommitAsync(commit, ct);
    }

    private async Task<bool> TryCommitAsync(Commit commit, CancellationToken ct)
    {
        commit.Stamp(default, time.GetUtcNow().ToUnixTimeMilliseconds(), 0);
        var result = await engine.CommitAsync(Partition, commit, ct);
        return result.Status is CommitStatus.Committed or CommitStatus.ConditionFailed
            ? result.IsCommitted
            : throw new StorageException(
                StorageError.Unavailable,
                $"Storing the usage of scripts failed: {result.Reason ?? $"{result.Status}"}"
            );
    }

    private readonly record struct Record(KvKey Key, KvRead Read, ReadOnlyMemory<byte> Value)
    {
        public void Replace(Commit commit, byte[] value)
        {
            if (Read.Found)
            {
                commit.RequireRevision(Key.Span, Read.Number, KeyArea.System);
            }
            else
            {
                commit.RequireAbsent(Key.Span, KeyArea.System);
            }

            commit.Put(Key.Span, value, KeyArea.System);
        }
    }
}
