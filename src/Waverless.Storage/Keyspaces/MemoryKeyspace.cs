namespace Waverless.Storage.Keyspaces;

/// <summary>
/// Keyspace of the in-memory engine. Its data stays in the volume after disposal.
/// </summary>
internal sealed class MemoryKeyspace(MemoryVolume volume) : IKeyspace
{
    /// <inheritdoc />
    public int Get(ReadOnlySpan<byte> key, Span<byte> buffer) => CurrentView().Get(key, buffer);

    /// <inheritdoc />
    public PinnedValue Pin(ReadOnlySpan<byte> key) => CurrentView().Pin(key);

    /// <inheritdoc />
    public KeyCursor OpenCursor(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) =>
        CurrentView().OpenCursor(from, to);

    /// <inheritdoc />
    public IKeyspaceView OpenSnapshot() => CurrentView();

    /// <inheritdoc />
    public WriteOutcome Write(RecordBatch batch, bool sync)
    {
        volume.Write(batch);
        return WriteOutcome.Written;
    }

    /// <inheritdoc />
    public long ApproximateBytes(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        using var cursor = OpenCursor(from, to);
        var bytes = 0L;
        while (cursor.MoveNext())
        {
            bytes += cursor.Key.Length + cursor.Value.Length;
        }

        return bytes;
    }

    /// <inheritdoc />
    public Task Closed => Task.CompletedTask;

    /// <inheritdoc />
    public KeyspaceSizes GetSizes() =>
        new(0, 0, volume.Records.Sum(r => (long)r.Key.Length + r.Value.Length), false);

    /// <inheritdoc />
    public void Dispose()
    {
        // The volume keeps the data, so that another engine can open it.
    }

    private MemoryView CurrentView() => new(volume.Records);
}
