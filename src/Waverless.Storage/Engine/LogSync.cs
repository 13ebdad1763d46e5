using Waverless.Kv.Logs;

namespace Waverless.Storage.Engine;

/// <summary>Syncs the store's log for all partitions, beside further writes. Thread-safe.</summary>
/// <remarks>
/// On a fast disk, each run of a hot key would still get a sync of its own. A sync therefore waits briefly
/// for further commits, unless one of its commits expects no successor.
/// </remarks>
internal sealed class LogSync(EngineContext context)
{
    private static readonly TimeSpan GatherTime = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(1);

    private readonly object _gate = new();
    private TaskCompletionSource<LogOutcome>? _next;
    private bool _isUrgent;
    private bool _hasThread;

    /// <summary>Waits for a sync that begins after this call. Continues on the syncing thread.</summary>
    public Task<LogOutcome> RequestAsync(bool isUrgent)
    {
        lock (_gate)
        {
            if (!_hasThread)
            {
                new Thread(Run) { IsBackground = true, Name = "Waverless sync" }.UnsafeStart();
                _hasThread = true;
            }

            if (_next is null || isUrgent)
            {
                Monitor.Pulse(_gate);
            }

            _isUrgent |= isUrgent;
            _next ??= new();
            return _next.Task;
        }
    }

    /// <summary>Begins a requested sync without waiting for further commits.</summary>
    public void Hurry()
    {
        lock (_gate)
        {
            if (_next is not null)
            {
                _isUrgent = true;
                Monitor.Pulse(_gate);
            }
        }
    }

    private void Run()
    {
        while (Take() is { } waiting)
        {
            // A later sync can succeed although a failed one has lost data.
            var isSynced = context.Health != StorageHealth.Stopped && TrySync();
            waiting.SetResult(isSynced ? LogOutcome.Written : LogOutcome.Unknown);
        }
    }

    private bool TrySync()
    {
        // A success does not show that a full disk has room again.
        var outcome = context.Keyspace.Sync();
        if (!outcome.IsWritten)
        {
            context.Track(outcome);
        }

        return outcome.IsWritten;
    }

    private TaskCompletionSource<LogOutcome>? Take()
    {
        lock (_gate)
        {
            if (_next is null)
            {
                Monitor.Wait(_gate, IdleTimeout);
            }

            if (_next is not null && !_isUrgent)
            {
                Monitor.Wait(_gate, GatherTime);
            }

            var waiting = _next;
            _next = null;
            _isUrgent = false;
            _hasThread = waiting is not null;
            return waiting;
        }
    }
}
