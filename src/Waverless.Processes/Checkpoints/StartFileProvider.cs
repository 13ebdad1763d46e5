using Waverless.Concurrency;
using Waverless.Processes.Instances;
using Waverless.Processes.Starting;

namespace Waverless.Processes.Checkpoints;

/// <summary>
/// Provides cache files that speed up the process starts of an app version. Thread-safe.
/// </summary>
/// <remarks>
/// The provider downloads files that another node has created, or creates the files after the first
/// completed call. The provider works in the background, and no start waits for it.
/// </remarks>
internal sealed class StartFileProvider : IAsyncDisposable
{
    /// <summary>
    /// How often the provider checks whether a process has completed a call. Also the initial delay
    /// between attempts to download the cache files from another node.
    /// </summary>
    private static readonly TimeSpan _checkInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan _maxRetryDelay = TimeSpan.FromSeconds(512);

    /// <summary>
    /// Maximum number of checks for a process's first completed call. After the last check, the
    /// provider stops waiting and creates the cache files. The limit does not apply if
    /// <see cref="IStartFiles.IsWrittenOnExit"/> is true.
    /// </summary>
    private const int ChecksMax = 10;

    private readonly IStartFiles _files;
    private readonly StartExchange _exchange;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _closing = new();
    private readonly TaskCompletionSource _recorded = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly Task<bool> _search;
    private readonly Task _backgroundTask;
    private volatile bool _hasFiles;
    private int _isRecording;

    /// <summary>Creates the provider and starts preparing the files in the background.</summary>
    /// <param name="files">Files to provide.</param>
    /// <param name="exchange">Exchanges the files with other nodes.</param>
    /// <param name="time">Clock of the node.</param>
    public StartFileProvider(IStartFiles files, StartExchange exchange, TimeProvider time)
    {
        (_files, _exchange, _time) = (files, exchange, time);
        _search = Task.Run(HasExistingFiles);
        _backgroundTask = Task.Run(RunAsync);
    }

    /// <summary>
    /// Starts a process with the cache files. If the files do not exist yet, the first process
    /// records the data that is needed to create them.
    /// </summary>
    public async Task<ProcessInstance> StartAsync(
        StartPlan plan,
        Func<StartPlan, Task<ProcessInstance>> start
    )
    {
        if (_hasFiles || await _search)
        {
            return await start(_files.GetCachedPlan(plan));
        }

        if (Interlocked.Exchange(ref _isRecording, 1) != 0)
        {
            return await start(plan);
        }

        try
        {
            var instance = await start(_files.GetRecordingPlan(plan));
            _ = WaitForWarmupAsync(instance);
            return instance;
        }
        catch
        {
            Volatile.Write(ref _isRecording, 0);
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        await _backgroundTask;
        _closing.Dispose();
    }

    /// <summary>
    /// Waits until a process has warmed up or exited. The cache files for later starts can then be
    /// created from the data that the process has recorded.
    /// </summary>
    private async Task WaitForWarmupAsync(ProcessInstance instance)
    {
        for (var looks = 0; !instance.Exited.IsCompleted; looks++)
        {
            var isEnough = instance.Connection.HasCompletedCall || looks >= ChecksMax;
            await instance.Exited.EndsWithinAsync(_checkInterval, _time);
            if (isEnough && !_files.IsWrittenOnExit)
            {
                _recorded.TrySetResult();
                return;
            }
        }

        if (instance.Connection.HasCompletedCall)
        {
            _recorded.TrySetResult();
        }
        else
        {
            Volatile.Write(ref _isRecording, 0);
        }
    }

    private async Task RunAsync()
    {
        try
        {
            if (!await _search)
            {
                await ProvideAsync(_closing.Token);
            }
        }
        catch (Exception e)
            when (e is OperationCanceledException or IOException or UnauthorizedAccessException)
        {
            // The app is being unloaded, or the disk has failed. Processes can still start without the
            // prepared start files.
        }
    }

    private async Task ProvideAsync(CancellationToken ct)
    {
        var delays = new Backoff(_checkInterval, _maxRetryDelay);
        for (var downloads = 1; ; downloads++)
        {
            // Read _recorded before the download. If the recording ends during the download, the loop
            // then tries one more download before this node creates the files itself.
            var canMake = _recorded.Task.IsCompleted;
            if (_hasFiles = await _exchange.TryFetchAsync(_files, ct))
            {
                _exchange.LogFetched();
                return;
            }

            if (canMake)
            {
                if (_hasFiles = await _files.MakeAsync(ct))
                {
                    await _exchange.UploadAsync(_files, ct);
                }

                return;
            }

            await _recorded.Task.EndsWithinAsync(delays.After(downloads), _time, ct);
            ct.ThrowIfCancellationRequested();
        }
    }

    /// <summary>
    /// Returns whether start files already exist, for example from before a restart of the node.
    /// </summary>
    private bool HasExistingFiles()
    {
        try
        {
            return _files.Find().Count > 0;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
