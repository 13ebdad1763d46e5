using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Apply;

/// <summary>
/// Finds the newest record of a key in a group of accepted commits that has not been written yet. The
/// index is built on first use. Not thread-safe.
/// </summary>
internal sealed class GroupIndex(RecordBatch batch)
{
    private const int KeptKeysMax = 256;

    private readonly Dictionary<byte[], int> _offsets = new(SpanKeyComparer.Instance);
    private int _indexedTo;

    /// <summary>
    /// Offset in the batch at which the records of the current commit start. Only records before it
    /// are searched.
    /// </summary>
    public int Boundary { get; private set; }

    /// <summary>Clears the index. Called after the batch was cleared.</summary>
    public void Clear()
    {
        _offsets.Clear();
        _indexedTo = 0;
        Boundary = 0;
    }

    /// <summary>Clears the index, and frees the memory of a large group.</summary>
    public void Release()
    {
        Clear();
        if (_offsets.Capacity > KeptKeysMax)
        {
            _offsets.TrimExcess();
        }
    }

    /// <summary>
    /// Marks the start of the next commit: all records now in the batch belong to earlier commits.
    /// </summary>
    public void StartCommit() => Boundary = batch.Count == 0 ? 0 : batch.Bytes;

    /// <summary>
    /// Finds the newest record of a key, which is a put or a deletion. Returns false if no earlier
    /// commit of the group touched the key.
    /// </summary>
    public bool TryFind(ReadOnlySpan<byte> key, out RecordBatchReader record)
    {
        record = default;
        if (Boundary == 0)
        {
            return false;
        }

        IndexUpToBoundary();
        if (!_offsets.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var offset))
        {
            return false;
        }

        record = batch.Read(offset);
        return record.MoveNext();
    }

    private void IndexUpToBoundary()
    {
        var byKey = _offsets.GetAlternateLookup<ReadOnlySpan<byte>>();
        var reader = batch.Read(_indexedTo);
        while (reader.Offset < Boundary)
        {
            var offset = reader.Offset;
            reader.MoveNext();
            byKey[reader.Key] = offset;
        }

        _indexedTo = Boundary;
    }
}
