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
    /// Interval between checks for a completed call. Also the initial delay between attempts to
    /// download the cache files that another node has created.
    /// </summary>
    private static readonly TimeSpan _look = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan _longestPause = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Maximum number of checks for a completed call. After the last check, the cache files are
    /// created anyway, unless <see cref="IStartFiles.NeedsEnd"/> is true.
    /// </summary>
    private const int LooksMax = 10;

    private readonly IStartFiles _files;
    private readonly StartExchange _exchange;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _closing = new();
    private readonly TaskCompletionSource _hasLearned = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly Task<bool> _search;
    private readonly Task _keeping;
    private volatile bool _isThere;
    private int _isLearning;

    /// <summary>Creates the provider and starts preparing the files in the background.</summary>
    /// <param name="files">Files to provide.</param>
    /// <param name="exchange">Exchanges the files with other nodes.</param>
    /// <param name="time">Clock of the node.</param>
    public StartFileProvider(IStartFiles files, StartExchange exchange, TimeProvider time)
    {
        (_files, _exchange, _time) = (files, exchange, time);
        _search = Task.Run(Search);
        _keeping = Task.Run(KeepAsync);
    }

    /// <summary>
    /// Starts a process with the prepared start files. If these files do not exist yet, the first
    /// process records the data from which they are created.
    /// </summary>
    public async Task<ProcessInstance> StartAsync(
        StartPlan plan,
        Func<StartPlan, Task<ProcessInstance>> start
    )
    {
        if (_isThere || await _search)
        {
            return await start(_files.Using(plan));
        }

        if (Interlocked.Exchange(ref _isLearning, 1) != 0)
        {
            return await start(plan);
        }

        try
        {
            var instance = await start(_files.Learning(plan));
            _ = LearnAsync(instance);
            return instance;
        }
        catch
        {
            Volatile.Write(ref _isLearning, 0);
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        await _keeping;
        _closing.Dispose();
    }

    /// <summary>
    /// Waits until a process has warmed up or exited, so that files that speed up later starts can be
    /// created from its run.
    /// </summary>
    private async Task LearnAsync(ProcessInstance instance)
    {
        for (var looks = 0; !instance.Exited.IsCompleted; looks++)
        {
            var isEnough = instance.Connection.HasAnswered || looks >= LooksMax;
            await Task.WhenAny(instance.Exited, Task.Delay(_look, _time));
            if (isEnough && !_files.NeedsEnd)
            {
                _hasLearned.TrySetResult();
                return;
            }
        }

        if (instance.Connection.HasAnswered)
        {
            _hasLearned.TrySetResult();
        }
        else
        {
            Volatile.Write(ref _isLearning, 0);
        }
    }

    private async Task KeepAsync()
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
        for (var pause = _look; ; pause = pause < _longestPause ? pause * 2 : pause)
        {
            // Read the flag before the download. This guarantees one last download attempt before
            // this node creates the files itself.
            var canMake = _hasLearned.Task.IsCompleted;
            if (_isThere = await _exchange.TryFetchAsync(_files, ct))
            {
                _exchange.Tell();
                return;
            }

            if (canMake)
            {
                if (_isThere = await _files.MakeAsync(ct))
                {
                    await _exchange.OfferAsync(_files, ct);
                }

                return;
            }

            await Task.WhenAny(_hasLearned.Task, Task.Delay(pause, _time, ct));
            ct.ThrowIfCancellationRequested();
        }
    }

    /// <summary>
    /// Returns whether start files already exist, for example from before a restart of the node.
    /// </summary>
    private bool Search()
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
