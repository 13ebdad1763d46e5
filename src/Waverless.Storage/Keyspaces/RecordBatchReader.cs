namespace Waverless.Storage.Keyspaces;

/// <summary>
/// Iterates over the records of a <see cref="RecordBatch"/>. The batch is not validated.
/// </summary>
internal ref struct RecordBatchReader(ReadOnlySpan<byte> batch, int offset)
{
    private readonly ReadOnlySpan<byte> _batch = batch;

    /// <summary>Offset of the next record.</summary>
    public int Offset { get; private set; } = offset;

    /// <summary>Kind of the current record.</summary>
    public BatchTag Kind { get; private set; }

    /// <summary>Key of the current record.</summary>
    public ReadOnlySpan<byte> Key { get; private set; }

    /// <summary>
    /// For a write, the written value. For a range deletion, the end of the range. Empty for the
    /// deletion of a single key.
    /// </summary>
    public ReadOnlySpan<byte> Value { get; private set; }

    /// <summary>Moves to the next record. Returns false at the end.</summary>
    public bool MoveNext()
    {
        if (Offset >= _batch.Length)
        {
            return false;
        }

        Kind = (BatchTag)_batch[Offset++];
        Key = ReadBytes();
        Value = Kind == BatchTag.Delete ? default : ReadBytes();
        return true;
    }

    private ReadOnlySpan<byte> ReadBytes()
    {
        var length = 0;
        for (var shift = 0; ; shift += 7)
        {
            var b = _batch[Offset++];
            length |= (b & 0x7F) << shift;
            if (b < 0x80)
            {
                break;
            }
        }

        var bytes = _batch.Slice(Offset, length);
        Offset += length;
        return bytes;
    }
}
