using Microsoft.Extensions.Logging;
using Waverless.Concurrency;
using Waverless.Storage.Diagnostics;

namespace Waverless.Storage.Recovery;

/// <summary>Lets a starting host wait until another process has released the store's folder.</summary>
/// <param name="timeout">Longest wait. Zero fails at once.</param>
/// <param name="time">Clock for the wait.</param>
/// <param name="logger">Logs the start of the wait.</param>
/// <param name="stopping">Cancelled when the host stops.</param>
internal sealed class FolderWait(
    TimeSpan timeout,
    TimeProvider time,
    ILogger logger,
    CancellationToken stopping
)
{
    private const string Setting = "'Waverless:DataFolderLockTimeout'";
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    private volatile bool _isCancelled;

    /// <summary>Ends the wait, because the engine has been disposed.</summary>
    public void Cancel() => _isCancelled = true;

    /// <summary>Locks the folder. Fails at once if this process has the lock.</summary>
    public async Task<FolderClaim> AcquireAsync(RocksDbStorageOptions options, CancellationToken ct)
    {
        var folder = options.Folder;
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, stopping);
        var isWaiting = false;
        var claim = await new Poll(time, RetryInterval) { Timeout = timeout }.RepeatAsync(
            TryAcquireAsync,
            one => one is not null,
            either.Token
        );
        return claim
            ?? throw FolderClaim.InUse(
                folder,
                timeout == TimeSpan.Zero
                    ? $". To wait for that process during a restart, set {Setting}"
                    : $", which has not released it within {Setting} ({timeout})"
            );

        ValueTask<FolderClaim?> TryAcquireAsync()
        {
            if (isWaiting && _isCancelled)
            {
                throw new OperationCanceledException();
            }

            var acquired = FolderClaim.TryAcquire(folder, options.FolderAdvice);
            if (acquired is null && !isWaiting && timeout > TimeSpan.Zero)
            {
                isWaiting = true;
                var owner = FolderClaim.DescribeOwner(folder);
                Log.WaitingForFolder(logger, folder, owner, timeout);
            }

            return new(acquired);
        }
    }
}
