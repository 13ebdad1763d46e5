using System.Collections.Concurrent;
using Waverless.Concurrency;

namespace Waverless.Kv.Logs;

/// <summary>
/// Cancels reads of the shared log that make no progress. The timeout doubles after each stall,
/// because the database can need a long time for the first row of a large partition. Thread-safe.
/// </summary>
internal sealed class LoadTimeouts
{
    /// <summary>Time without progress after which the first attempt is cancelled.</summary>
    public static readonly TimeSpan FirstTimeout = TimeSpan.FromSeconds(15);

    /// <summary>The longest timeout is 8 minutes.</summary>
    private const int DoublingsMax = 5;

    private readonly ConcurrentDictionary<object, int> _stalls = new();

    /// <summary>Runs a read. Does not wait for a cancelled read to end.</summary>
    /// <param name="subject">Identifies the read across attempts.</param>
    /// <param name="progress">Receives the progress of the read.</param>
    /// <param name="read">The read.</param>
    /// <param name="ct">Cancels the read.</param>
    /// <exception cref="StorageException">The read failed or made no progress.</exception>
    public async Task<T> RunAsync<T>(
        object subject,
        ProgressWatch progress,
        Func<CancellationToken, Task<T>> read,
        CancellationToken ct
    )
    {
        var stalls = _stalls.GetValueOrDefault(subject);
        var timeout = FirstTimeout * (1 << stalls);
        try
        {
            var result = await progress.RunAsync(read, timeout, ct);
            _stalls.TryRemove(subject, out _);
            return result;
        }
        catch (TimeoutException stalled)
        {
            _stalls[subject] = Math.Min(stalls + 1, DoublingsMax);
            throw new StorageException(
                StorageError.Unavailable,
                $"The database sent no data for {timeout.TotalSeconds:0} s.",
                stalled
            );
        }
    }
}
