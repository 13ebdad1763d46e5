using Microsoft.Extensions.Logging;
using Waverless.Concurrency;

namespace Waverless.Wasm.Compiling;

/// <summary>
/// Compiles guests outside the thread pool. Large guests are compiled one at a time, because each uses
/// all processors and hundreds of megabytes. Thread-safe.
/// </summary>
internal sealed class CompileQueue(TimeProvider time, ILogger logger)
{
    /// <summary>Size from which a guest counts as large.</summary>
    internal const int LargeBytes = 512 << 10;

    private static readonly TimeSpan MeasurableDuration = TimeSpan.FromSeconds(1);

    private readonly Gate _mutex = new(concurrency: 1, queueMax: int.MaxValue);
    private readonly Lock _lock = new();
    private readonly List<Entry> _entries = [];
    private double _bytesPerSecond = 300_000.0 * Environment.ProcessorCount;

    /// <summary>Returns the large guests that are being compiled or are waiting.</summary>
    public List<Compilation> List()
    {
        lock (_lock)
        {
            return _entries.ConvertAll(entry => new Compilation(
                entry.App,
                entry.Bytes,
                entry.Began is { } began ? time.GetElapsedTime(began) : null,
                TimeSpan.FromSeconds(entry.Bytes / _bytesPerSecond)
            ));
        }
    }

    /// <summary>Compiles and loads a guest.</summary>
    /// <param name="app">Name of the app.</param>
    /// <param name="bytes">Size of the guest.</param>
    /// <param name="load">Loads the guest from the cache, which may have changed, or compiles it.</param>
    /// <param name="ct">
    /// Ends the wait. A compilation that has begun continues, so that a retry finds it in the cache.
    /// </param>
    public async Task<T> CompileAsync<T>(string app, int bytes, Func<T> load, CancellationToken ct)
    {
        if (bytes < LargeBytes)
        {
            return await OnOwnThreadAsync(load, ct);
        }

        var loading = RunLargeAsync(new Entry(app, bytes), load, ct);
        try
        {
            return await loading.WaitAsync(ct);
        }
        catch (OperationCanceledException)
        {
            _ = DiscardAsync(loading);
            throw;
        }
    }

    private static Task<T> OnOwnThreadAsync<T>(Func<T> load, CancellationToken ct) =>
        Task.Factory.StartNew(
            load,
            ct,
            TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
            TaskScheduler.Default
        );

    private static async Task DiscardAsync<T>(Task<T> loading)
    {
        await ((Task)loading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (loading.IsCompletedSuccessfully && await loading is IAsyncDisposable loaded)
        {
            await loaded.DisposeAsync();
        }
    }

    private async Task<T> RunLargeAsync<T>(Entry entry, Func<T> load, CancellationToken ct)
    {
        lock (_lock)
        {
            _entries.Add(entry);
        }

        try
        {
            await _mutex.EnterAsync(ct);
            var began = time.GetTimestamp();
            lock (_lock)
            {
                entry.Began = began;
            }

            Log.Compiling(logger, entry.App, entry.Bytes >> 10);
            var loaded = await OnOwnThreadAsync(load, ct);
            if (time.GetElapsedTime(began) is var took && took >= MeasurableDuration)
            {
                Volatile.Write(ref _bytesPerSecond, entry.Bytes / took.TotalSeconds);
            }

            return loaded;
        }
        finally
        {
            lock (_lock)
            {
                _entries.Remove(entry);
            }

            if (entry.Began is not null)
            {
                _mutex.Exit();
            }
        }
    }

    private sealed class Entry(string app, int bytes)
    {
        public string App => app;

        public int Bytes => bytes;

        public long? Began { get; set; }
    }
}
