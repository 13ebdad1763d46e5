using System.Buffers;
using System.Text;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>The input, the shares and the output of a task with <see cref="RunFormat.Values"/>.</summary>
internal sealed class StoredValues(
    InvocationHost host,
    StageTask task,
    KvBatch batch,
    CancellationToken ct
)
{
    private const int ConcurrentReadsMax = 64;

    /// <summary>Returns the input. Null if the store does not have all of it.</summary>
    public async ValueTask<byte[]?> LoadAsync()
    {
        var entries = await ReadEntriesAsync();
        return entries.Sum(entry => (long)entry.Value.Length) == task.Bytes
            ? Concatenate(entries)
            : null;
    }

    /// <summary>Adds a response to the batch under its output key.</summary>
    public async ValueTask AddOutputAsync(KvKey key, ReadOnlyMemory<byte> response)
    {
        if (response.Length <= host.Run.Commits.Limits.ValueBytesMax)
        {
            batch.Set(key, response.Span);
            return;
        }

        await using var writer = await host.OpenBlobWriteAsync(key, ct);
        await writer.WriteAsync(response, ct);
        batch.SetBlob(await writer.CompleteAsync(ct));
    }

    /// <summary>Adds the shares of a response to the batch, and returns their sizes.</summary>
    public long[] AddShares(RunStep next, ReadOnlySpan<byte> lines)
    {
        var shares = Divide(lines, next.Total!.Value);
        var valueBytesMax = host.Run.Commits.Limits.ValueBytesMax;
        foreach (var (number, share) in shares.Index())
        {
            if (share is not null)
            {
                var prefix = SplitKeys.Input(task.Run, task.Slot, next.Function, number);
                batch.AddInput(prefix, task.Number, share.WrittenSpan, valueBytesMax);
            }
        }

        return Array.ConvertAll(shares, share => (long)(share?.WrittenCount ?? 0));
    }

    /// <summary>Returns the lines of each share, each with a line feed. Null for an empty share.</summary>
    private static ArrayBufferWriter<byte>?[] Divide(ReadOnlySpan<byte> lines, int count)
    {
        var shares = new ArrayBufferWriter<byte>?[count];
        var expectedBytes = (lines.Length / count) + 1;
        while (!lines.IsEmpty)
        {
            var end = lines.IndexOf((byte)'\n');
            var line = end < 0 ? lines : lines[..end];
            lines = end < 0 ? default : lines[(end + 1)..];

            var tab = line.IndexOf((byte)'\t');
            ref var share = ref shares[Shuffle.ShareOf(tab < 0 ? line : line[..tab], count)];
            share ??= new(expectedBytes);
            share.Write(line);
            share.Write("\n"u8);
        }

        return shares;
    }

    private async ValueTask<List<KvEntry>> ReadEntriesAsync()
    {
        // The values never change, so the transaction does not have to check them.
        if (task.SourceSlots is not { } count)
        {
            return await ReadSlotAsync(
                task.Slot,
                (partition, range) => host.ScanAsync(partition, range, isDetached: true, ct)
            );
        }

        // A share can start before the commits of its own partition are durable, and thus visible.
        await host.ConfirmAsync(ct);
        var entries = new List<KvEntry>();
        var foundBytes = 0L;
        var groups = SplitKeys.Slots(task.FirstSourceSlot, count).Chunk(ConcurrentReadsMax);
        foreach (var slots in groups.TakeWhile(_ => foundBytes < task.Bytes))
        {
            var reads = slots.Select(slot => ReadSlotAsync(slot, ScanStoreAsync));
            var found = new KvPage([.. (await reads.AllEndedAsync()).SelectMany(one => one)], null);
            host.Run.Traffic.RecordRead(found);
            entries.AddRange(found.Entries);
            foundBytes += found.Entries.Sum(entry => (long)entry.Value.Length);
        }

        return entries;
    }

    // The host allows one operation at a time, so each read would wait for a busy node in turn.
    private ValueTask<KvPage> ScanStoreAsync(PartitionId partition, KvRange range) =>
        host.Run.Commits.Engine.ScanAsync(partition, range, new() { Meter = host.Run }, ct);

    private async Task<List<KvEntry>> ReadSlotAsync(
        int slot,
        Func<PartitionId, KvRange, ValueTask<KvPage>> scan
    )
    {
        var entries = new List<KvEntry>();
        var prefix = SplitKeys.Input(task.Run, slot, task.Function, task.Number);
        var partition = host.Layouts.Stored.IdOf(Encoding.UTF8.GetBytes(prefix));
        for (KvRange? rest = KvRange.Prefix(prefix); rest is { } range; )
        {
            var page = await scan(partition, range);
            entries.AddRange(page.Entries);
            rest = page.Next is { } next ? range.ContinueAt(next) : null;
        }

        return entries;
    }

    /// <summary>Joins the values in the order of the tasks that have produced them.</summary>
    private byte[] Concatenate(List<KvEntry> entries)
    {
        entries.Sort(static (one, other) => SourceOf(one).SequenceCompareTo(SourceOf(other)));
        var input = GC.AllocateUninitializedArray<byte>((int)task.Bytes);
        var position = 0;
        foreach (var entry in entries)
        {
            entry.Value.CopyTo(input.AsMemory(position));
            position += entry.Value.Length;
        }

        return input;

        static ReadOnlySpan<byte> SourceOf(KvEntry entry) =>
            entry.Key.Span[entry.Key.Span.LastIndexOf((byte)'/')..];
    }
}
