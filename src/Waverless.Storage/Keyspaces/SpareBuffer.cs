namespace Waverless.Storage.Keyspaces;

/// <summary>
/// Keeps the large buffer of an idle partition only until the garbage collector needs its memory. Not
/// thread-safe.
/// </summary>
/// <remarks>
/// A busy partition reuses its buffer. A pool would be unsafe, because a statement that has timed out can
/// still read the buffer.
/// </remarks>
internal struct SpareBuffer
{
    /// <summary>Size in bytes up to which an idle partition keeps a buffer.</summary>
    public const int KeptBytesMax = 4 * 1024;

    private WeakReference<byte[]>? _large;
    private byte[]? _small;

    /// <summary>Replaces a buffer with a larger one that has the same first bytes.</summary>
    public void Grow(ref byte[] buffer, int usedBytes, int neededBytes)
    {
        _small = buffer.Length <= KeptBytesMax ? buffer : _small;
        if (_large is null || !_large.TryGetTarget(out var larger) || larger.Length < neededBytes)
        {
            // Small records follow a large one, and must not double the buffer again.
            larger = new byte[Math.Max(neededBytes + KeptBytesMax, buffer.Length * 2)];
        }

        buffer.AsSpan(0, usedBytes).CopyTo(larger);
        buffer = larger;
    }

    /// <summary>Replaces a large buffer with the last small one. The content is lost.</summary>
    public void Release(ref byte[] buffer)
    {
        if (buffer.Length > KeptBytesMax)
        {
            _large ??= new(buffer);
            _large.SetTarget(buffer);
            buffer = _small!;
        }
    }
}
