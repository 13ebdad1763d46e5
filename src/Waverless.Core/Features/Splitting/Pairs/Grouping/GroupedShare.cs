using System.Runtime.InteropServices;
using Waverless.Kv;

namespace Waverless.Splitting.Pairs;

/// <summary>The lines of a share, grouped by their keys. Enumerations are thread-safe.</summary>
internal sealed class GroupedShare : IDisposable
{
    /// <summary>Memory for grouping one share. Further lines spill to a temporary file.</summary>
    public const int MemoryBytesMax = 16 << 20;

    /// <summary>Size of one line. A longer line fails its share.</summary>
    public const int LineBytesMax = 64 << 20;

    private readonly BatchStore _batches;
    private readonly int _bytesMax;

    private GroupedShare(IScratchFiles scratch, int bytesMax)
    {
        _batches = new(scratch, bytesMax);
        _bytesMax = bytesMax;
    }

    /// <summary>Reads lines to their end.</summary>
    public static async ValueTask<GroupedShare> ReadAsync(
        Stream lines,
        IScratchFiles scratch,
        int bytesMax,
        CancellationToken ct
    )
    {
        var share = new GroupedShare(scratch, bytesMax);
        try
        {
            await share.FillAsync(lines, ct);
            return share;
        }
        catch
        {
            share.Dispose();
            throw;
        }
    }

    /// <summary>Returns the groups in the order of their keys' bytes, by merging the batches.</summary>
    public IEnumerable<KeyGroup> ReadGroups()
    {
        var heads = new PriorityQueue<ValueRange, Head>();
        for (var batch = 0; batch < _batches.Count; batch++)
        {
            AddHead(heads, batch, _batches.StartOf(batch));
        }

        var ranges = new List<ValueRange>();
        while (heads.TryDequeue(out var values, out var head))
        {
            ranges.Add(values);
            AddHead(heads, values.Batch, values.Start + values.Bytes);
            if (!heads.TryPeek(out _, out var next) || !next.Key.AsSpan().SequenceEqual(head.Key))
            {
                yield return new(_batches, head.Key, [.. ranges]);
                ranges.Clear();
            }
        }
    }

    public void Dispose() => _batches.Dispose();

    private async ValueTask FillAsync(Stream lines, CancellationToken ct)
    {
        using var buffer = new GroupBuffer();
        using var pending = new PooledList<byte>();
        while (
            await lines.ReadAsync(pending.GetMemory(PairLine.PieceBytes), ct) is > 0 and var count
        )
        {
            pending.Advance(count);
            if (pending.Span[^count..].Contains(PairLine.End))
            {
                pending.RemoveFirst(AddWholeLines(pending.Span, buffer));
            }
            else if (pending.Count > LineBytesMax)
            {
                throw PairLine.Refuse(
                    $"A line of the share has more than {LineBytesMax} bytes. Return several smaller pairs."
                );
            }
        }

        if (pending.Count > 0)
        {
            buffer.Add(pending.Span);
        }

        _batches.Complete(buffer);
    }

    /// <summary>Returns the number of bytes up to the last line feed.</summary>
    private int AddWholeLines(ReadOnlySpan<byte> lines, GroupBuffer buffer)
    {
        var rest = lines;
        while (rest.IndexOf(PairLine.End) is >= 0 and var end)
        {
            if (buffer.Bytes > _bytesMax)
            {
                _batches.Spill(buffer);
            }

            buffer.Add(rest[..end]);
            rest = rest[(end + 1)..];
        }

        return lines.Length - rest.Length;
    }

    private void AddHead(PriorityQueue<ValueRange, Head> heads, int batch, long position)
    {
        if (position == _batches.EndOf(batch))
        {
            return;
        }

        Span<byte> bytes = stackalloc byte[GroupHeader.Size];
        _batches.Read(batch, position, bytes);
        var header = MemoryMarshal.Read<GroupHeader>(bytes);
        var key = new byte[header.KeyBytes];
        _batches.Read(batch, position + GroupHeader.Size, key);
        var start = position + GroupHeader.Size + key.Length;
        heads.Enqueue(new(batch, start, header.ValueBytes), new(key, batch));
    }

    /// <summary>The next key of a batch. Earlier batches come first, to keep the values in order.</summary>
    private readonly record struct Head(byte[] Key, int Batch) : IComparable<Head>
    {
        public int CompareTo(Head other) =>
            Key.AsSpan().SequenceCompareTo(other.Key) is not 0 and var order
                ? order
                : Batch - other.Batch;
    }
}
