namespace Waverless.Splitting.Pairs;

/// <summary>Writes pairs as lines, after combining the values of equal keys.</summary>
/// <param name="response">Receives the lines.</param>
/// <param name="keys">Writes the keys.</param>
/// <param name="values">Writes the values.</param>
/// <param name="combine">The function's combiner. Null writes each pair at once.</param>
internal sealed class PairWriter<TKey, TValue>(
    LineResponse response,
    PairField<TKey> keys,
    PairField<TValue> values,
    Func<TValue, TValue, TValue>? combine
) : IDisposable
{
    private readonly PooledList<byte> _key = new();
    private readonly KeyTable _held = new();
    private readonly PooledList<TValue> _combined = new();

    public bool AddEntry(KeyValuePair<TKey, TValue> pair) => Add(pair.Key, pair.Value);

    public bool AddTuple((TKey Key, TValue Value) pair) => Add(pair.Key, pair.Value);

    /// <summary>Sends all pairs that were added. A key can occur again afterwards.</summary>
    public async ValueTask SendAsync()
    {
        for (var number = 0; number < _held.Count; number++)
        {
            response.Lines.AddRange(_held[number]);
            if (EndLine(_combined[number]))
            {
                await response.SendAsync();
            }
        }

        _held.Clear();
        _combined.Clear();
        await response.SendAsync();
    }

    public void Dispose()
    {
        _key.Dispose();
        _held.Dispose();
        _combined.Dispose();
    }

    /// <summary>Returns whether <see cref="SendAsync"/> is due.</summary>
    private bool Add(TKey key, TValue value)
    {
        if (combine is null)
        {
            keys.Write(key, response.Lines);
            return EndLine(value);
        }

        _key.Clear();
        keys.Write(key, _key);
        var number = _held.NumberOf(_key.Span);
        if (number < _combined.Count)
        {
            _combined[number] = combine(_combined[number], value);
            return false;
        }

        _combined.Add(value);
        return _held.Bytes > GroupedShare.MemoryBytesMax;
    }

    private bool EndLine(TValue value)
    {
        response.Lines.Add(PairLine.Separator);
        values.Write(value, response.Lines);
        response.Lines.Add(PairLine.End);
        return response.IsFull;
    }
}
