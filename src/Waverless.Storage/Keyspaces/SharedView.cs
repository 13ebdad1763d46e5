namespace Waverless.Storage.Keyspaces;

/// <summary>
/// A reference-counted snapshot, which is closed when its last reference is disposed. Thread-safe.
/// </summary>
internal sealed class SharedView(IKeyspaceView view) : IKeyspaceView
{
    private int _users = 1;

    /// <summary>
    /// Adds a reference to the snapshot, which must still be open. The caller must dispose the returned
    /// view.
    /// </summary>
    public SharedView Share()
    {
        Interlocked.Increment(ref _users);
        return this;
    }

    /// <inheritdoc />
    public int Get(ReadOnlySpan<byte> key, Span<byte> buffer) => view.Get(key, buffer);

    /// <inheritdoc />
    public PinnedValue Pin(ReadOnlySpan<byte> key) => view.Pin(key);

    /// <inheritdoc />
    public KeyCursor OpenCursor(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) =>
        view.OpenCursor(from, to);

    /// <inheritdoc />
    public void Dispose()
    {
        if (Interlocked.Decrement(ref _users) == 0)
        {
            view.Dispose();
        }
    }
}
