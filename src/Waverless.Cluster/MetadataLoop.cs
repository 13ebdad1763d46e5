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
    public static async Task RunAsync(
        Func<CancellationToken, Task> follow,
        Action<StorageException> away,
        TimeSpan pause,
        MetadataRestartSignal life,
        TimeProvider time,
        CancellationToken ct
    )
    {
        while (!ct.IsCancellationRequested)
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
            catch (StorageException failure)
            {
                away(failure);
                await PauseAsync(pause, time, ct);
            }
        }
    }

    private static async Task PauseAsync(TimeSpan pause, TimeProvider time, CancellationToken ct)
    {
        try
        {
            await Task.Delay(pause, time, ct);
        }
        catch (OperationCanceledException)
        {
            // Cancellation only ends the pause. The calling loop checks the token and exits.
        }
    }
}
