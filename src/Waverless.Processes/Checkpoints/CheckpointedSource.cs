using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Waverless.Processes.Diagnostics;
using Waverless.Processes.Instances;
using Waverless.Processes.Starting;

namespace Waverless.Processes.Checkpoints;

/// <summary>
/// Starts the processes of an app version from a checkpoint. The first process starts normally and is
/// checkpointed when it is idle. The checkpoint survives restarts of the node. Thread-safe.
/// </summary>
/// <param name="plan">
/// Command for a normal start. Its environment variables contain the path of the
/// <see cref="RestoreFile"/>.
/// </param>
/// <param name="learned">
/// Provides files that make normal starts faster. Null if the app does not support them.
/// </param>
/// <param name="starter">Starts processes and waits until they are ready.</param>
/// <param name="folder">Folder for the files of this app version.</param>
/// <param name="checkpointer">Creates and restores checkpoints.</param>
/// <param name="options">Timeouts for checkpoints.</param>
/// <param name="log">Logger for created and failed checkpoints.</param>
/// <param name="metrics">Counters for checkpoints.</param>
internal sealed class CheckpointedSource(
    StartPlan plan,
    StartFileProvider? learned,
    ProcessStarter starter,
    StartFolder folder,
    ICheckpointer checkpointer,
    ProcessOptions options,
    ILogger log,
    ProcessMetrics metrics
) : IInstanceSource
{
    // Restored processes read the node's address from one shared file, so only one process is restored
    // at a time.
    private readonly SemaphoreSlim _semaphore = new(1);
    private volatile State _state = plan.Variables.ContainsKey(RestoreFile.Variable)
        ? State.Untried
        : State.GivenUp;
    private Task? _search;

    private enum State
    {
        Untried,
        Made,
        GivenUp,
    }

    public async Task<ProcessInstance> StartAsync(CancellationToken ct)
    {
        await LazyInitializer.EnsureInitialized(ref _search, () => Task.Run(FindImage));
        if (_state == State.Made && await TryRestoreAsync(ct) is { } restored)
        {
            return restored;
        }

        var mayBeSaved = await CanSaveAsync();
        var anew = mayBeSaved ? checkpointer.GetStartPlan(plan, folder.Image) : plan;
        // If the process may be checkpointed, start it without the files that speed up normal starts.
        // Those files can change after the checkpoint is created.
        var instance =
            learned is null || mayBeSaved
                ? await starter.StartAsync(anew, ct)
                : await learned.StartAsync(anew, with => starter.StartAsync(with, ct));
        if (!instance.Connection.Hello.Checkpoints)
        {
            _state = State.GivenUp;
        }

        return instance;
    }

    public bool CanOptimize(ProcessInstance idle) =>
        _state == State.Untried
        && idle.Connection.Hello.Checkpoints
        && checkpointer.ProbeAsync() is { IsCompletedSuccessfully: true, Result: null };

    public async Task<ProcessInstance> OptimizeAsync(ProcessInstance idle, CancellationToken ct)
    {
        // Kill the process on cancellation, because no other code can stop it while this method runs.
        await using var ending = ct.UnsafeRegister(left => ((ProcessInstance)left!).Kill(), idle);
        await _semaphore.WaitAsync(ct);
        try
        {
            if (await SaveAsync(idle, ct) is { } same)
            {
                return same;
            }
        }
        catch (Exception e)
            when (e
                    is CheckpointException
                        or StartFailedException
                        or IOException
                        or UnauthorizedAccessException
            )
        {
            GiveUp();
            metrics.CheckpointFailed();
            Log.CheckpointFailed(log, plan.App, e.Message);
        }
        finally
        {
            _semaphore.Release();
        }

        return await StartAsync(ct);
    }

    public async ValueTask DisposeAsync()
    {
        _semaphore.Dispose();
        if (learned is not null)
        {
            await learned.DisposeAsync();
        }
    }

    /// <summary>Looks for a checkpoint that an earlier run of the node created.</summary>
    private void FindImage()
    {
        if (
            _state == State.Untried
            && Seal.IsValid(folder.Image, checkpointer.CompatibilityKey, isThorough: true)
        )
        {
            _state = State.Made;
        }
        else
        {
            folder.RemoveImage();
        }
    }

    private async Task<ProcessInstance?> TryRestoreAsync(CancellationToken ct)
    {
        await _semaphore.WaitAsync(ct);
        try
        {
            return Seal.IsValid(folder.Image, checkpointer.CompatibilityKey, isThorough: false)
                ? await starter.RestoreAsync(
                    checkpointer.GetRestorePlan(plan, folder.Image),
                    folder.RestoreFile,
                    ct
                )
                : throw new StartFailedException("The files of the checkpoint have changed.");
        }
        catch (StartFailedException e)
        {
            var reason = checkpointer.RestoreError(folder.Image) ?? e.Message;
            GiveUp();
            Log.RestoreFailed(log, plan.App, reason);
            return null;
        }
        finally
        {
            _semaphore.Release();
        }
    }

    /// <summary>Prepares an idle process and creates a checkpoint of it.</summary>
    /// <returns>
    /// The same process. Null if the process has ended as part of the checkpoint.
    /// </returns>
    private async Task<ProcessInstance?> SaveAsync(ProcessInstance idle, CancellationToken ct)
    {
        var since = Stopwatch.GetTimestamp();
        var session = idle.Connection.Session;
        var isReady = await PrepareAsync(idle, ct);
        var process = idle.Detach();
        bool isSaved;
        try
        {
            if (!isReady || session <= 0)
            {
                throw new CheckpointException(
                    "the process did not become ready for the checkpoint within "
                        + $"{options.StopTimeout}.{process.ExitDetails}"
                );
            }

            isSaved = await TrySaveAsync(process, session, ct);
        }
        catch
        {
            process.Dispose();
            throw;
        }

        if (isSaved && checkpointer.EndsProcess)
        {
            process.Dispose();
            Log.CheckpointMade(log, plan.App, Stopwatch.GetElapsedTime(since).TotalMilliseconds);
            return null;
        }

        var instance = await starter.ReconnectAsync(process, folder.RestoreFile, ct);
        if (isSaved)
        {
            Log.CheckpointMade(log, plan.App, Stopwatch.GetElapsedTime(since).TotalMilliseconds);
        }

        return instance;
    }

    /// <summary>
    /// Creates the checkpoint. Returns false if the attempt failed but left the process usable.
    /// </summary>
    private async Task<bool> TrySaveAsync(GuardedProcess process, int session, CancellationToken ct)
    {
        try
        {
            await checkpointer.SaveAsync(session, folder.Image, options.CheckpointTimeout, ct);
            Seal.Write(folder.Image, checkpointer.CompatibilityKey);
            _state = State.Made;
            metrics.CheckpointMade();
            return true;
        }
        catch (Exception e)
            when (e
                    is CheckpointException { IsProcessUsable: true }
                        or IOException
                        or UnauthorizedAccessException
                && !process.Exited.IsCompleted
            )
        {
            GiveUp();
            metrics.CheckpointFailed();
            Log.CheckpointFailed(log, plan.App, e.Message);
            return false;
        }
    }

    private async Task<bool> CanSaveAsync() =>
        _state == State.Untried && await checkpointer.ProbeAsync() is null;

    /// <summary>
    /// Returns whether the process has reported that it is ready for a checkpoint and has closed
    /// its connection.
    /// </summary>
    private async Task<bool> PrepareAsync(ProcessInstance idle, CancellationToken ct)
    {
        idle.Connection.Prepare();
        try
        {
            await idle.Connection.Lost.WaitAsync(options.StopTimeout, ct);
            return idle.Connection.Prepared.Task.IsCompleted;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    private void GiveUp()
    {
        _state = State.GivenUp;
        folder.RemoveImage();
    }
}
