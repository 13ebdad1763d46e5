namespace Waverless.Splitting.Pairs;

/// <summary>The values of one key in one batch.</summary>
internal readonly record struct ValueRange(int Batch, long Start, int Bytes);

/// <summary>A key, and the places of its values in the order of the input.</summary>
internal readonly record struct KeyGroup(BatchStore Batches, byte[] Key, ValueRange[] Ranges);

/// <summary>Reads the values of a key piece by piece.</summary>
internal sealed class GroupReader(KeyGroup group) : IDisposable
{
    private readonly PooledList<byte> _buffer = new();
    private int _consumed;
    private int _range;
    private int _readOfRange;

    /// <summary>Reads the next value, which is valid until the next read.</summary>
    public bool TryRead(out ReadOnlySpan<byte> value)
    {
        do
        {
            var rest = _buffer.Span[_consumed..];
            if (rest.IndexOf(PairLine.End) is >= 0 and var end)
            {
                _consumed += end + 1;
                value = rest[..end];
                return true;
            }
        } while (TryFill());

        value = default;
        return false;
    }

    public void Dispose() => _buffer.Dispose();

    private bool TryFill()
    {
        if (_range == group.Ranges.Length)
        {
            return false;
        }

        _buffer.RemoveFirst(_consumed);
        _consumed = 0;

        // The pieces of a long value double, so that its bytes are searched only a few times.
        var (batch, start, bytes) = group.Ranges[_range];
        var count = Math.Min(bytes - _readOfRange, Math.Max(PairLine.PieceBytes, _buffer.Count));
        group.Batches.Read(batch, start + _readOfRange, _buffer.GetSpan(count)[..count]);
        _buffer.Advance(count);
        _readOfRange += count;
        if (_readOfRange == bytes)
        {
            _range++;
            _readOfRange = 0;
        }

        return true;
    }
}
