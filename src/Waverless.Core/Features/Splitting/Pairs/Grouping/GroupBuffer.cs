using System.Runtime.InteropServices;

namespace Waverless.Splitting.Pairs;

/// <summary>Precedes a key and its values in a batch. Each value ends with a line feed.</summary>
internal readonly record struct GroupHeader(int KeyBytes, int ValueBytes)
{
    public const int Size = 2 * sizeof(int);
}

/// <summary>Collects lines, and writes them as a batch: groups in the order of their keys' bytes.</summary>
internal sealed class GroupBuffer : IDisposable
{
    private readonly KeyTable _keys = new();
    private readonly PooledList<byte> _values = new();
    private readonly PooledList<(int Key, int Bytes)> _lines = new();

    /// <summary>For each key, the size of its values. While a batch is written, their position.</summary>
    private readonly PooledList<int> _places = new();

    /// <summary>Estimate of the memory for the lines and for their batch.</summary>
    public long Bytes => (2 * (_keys.Bytes + _values.Count)) + ((long)_lines.Count * sizeof(long));

    public void Add(ReadOnlySpan<byte> line)
    {
        var key = _keys.NumberOf(PairLine.KeyOf(line, out var value));
        if (key == _places.Count)
        {
            _places.Add(0);
        }

        _values.AddRange(value);
        _values.Add(PairLine.End);
        _lines.Add((key, value.Length + 1));
        _places[key] += value.Length + 1;
    }

    /// <summary>Appends the batch to a list, and empties the buffer.</summary>
    public void MoveTo(PooledList<byte> batch)
    {
        using var order = new PooledList<int>();
        for (var number = 0; number < _keys.Count; number++)
        {
            order.Add(number);
        }

        order.Span.Sort((one, other) => _keys[one].SequenceCompareTo(_keys[other]));
        foreach (var number in order.Span)
        {
            var header = new GroupHeader(_keys[number].Length, _places[number]);
            MemoryMarshal.Write(batch.Append(GroupHeader.Size), in header);
            batch.AddRange(_keys[number]);
            _places[number] = batch.Count;
            batch.Append(header.ValueBytes);
        }

        var values = _values.Span;
        foreach (var (key, bytes) in _lines.Span)
        {
            values[..bytes].CopyTo(batch.Span[_places[key]..]);
            values = values[bytes..];
            _places[key] += bytes;
        }

        _keys.Clear();
        _values.Clear();
        _lines.Clear();
        _places.Clear();
    }

    public void Dispose()
    {
        _keys.Dispose();
        _values.Dispose();
        _lines.Dispose();
        _places.Dispose();
    }
}
