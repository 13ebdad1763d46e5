using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.Cluster;

/// <summary>Watches the cluster's metadata, and retries while it is unavailable.</summary>
internal static class MetadataLoop
{
    /// <summary>Calls <paramref name="follow"/> repeatedly until the loop is stopped.</summary>
    /// <param name="follow">
    /// Reads the metadata and watches it for changes. Called again whenever its task ends.
    /// </param>
    /// <param name="away">Called when the metadata cannot be reached.</param>
    /// <param name="pause">The delay before the next attempt.</param>
    /// <param name="life">Signals that the metadata must be read again from the start.</param>
    /// <param name="time">The clock of the node.</param>
    /// <param name="ct">Stops the loop.</param>
    public static Task RunAsync(
        Func<CancellationToken, Task> follow,
        Action<Exception> away,
        TimeSpan pause,
        MetadataRestartSignal life,
        TimeProvider time,
        CancellationToken ct
    ) =>
        new BackgroundLoop(time, pause, ct)
        {
            IsTransient = failure => failure is StorageException,
            OnFailure = away,
        }.RunAsync(async () =>
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, life.Current);
            try
            {
                await follow(either.Token);
            }
            catch (OperationCanceledException) when (either.IsCancellationRequested)
            {
                // The node is stopping, or the metadata must be read again.
            }

            return Round.Again;
        });
}
