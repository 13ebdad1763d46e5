namespace Waverless.Cluster;

/// <summary>
/// Restarts all loops that watch the metadata when they may have missed a change, for example
/// because the stored metadata was replaced by an older copy.
/// </summary>
internal sealed class MetadataRestartSignal : IDisposable
{
    private CancellationTokenSource _current = new();

    /// <summary>Cancelled when the metadata must be read again from the start.</summary>
    public CancellationToken Current => Volatile.Read(ref _current).Token;

    /// <summary>Restarts all loops that watch the metadata.</summary>
    public void Restart() =>
        // The previous token source is not disposed, because running loops may still use its token.
        Interlocked.Exchange(ref _current, new CancellationTokenSource()).Cancel();

    public void Dispose() => _current.Dispose();
}
