using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Timers;

namespace Waverless.Nodes;

/// <summary>
/// Pauses and resumes the events, timers and key expiry of a node. The state survives a restart if
/// the storage engine supports it.
/// </summary>
internal sealed class TriggerSwitch(
    EventQueues events,
    DeadlineDriver deadlines,
    IStorageEngine engine,
    NodeReadiness ready
) : ITriggerSwitch
{
    private readonly ITriggerPause? _pauseStore = engine as ITriggerPause;

    public bool ArePaused => events.IsPaused;

    public async ValueTask PauseAsync(CancellationToken ct = default)
    {
        CallerContext.Leave();
        await ready.EnsureOpen().OrCancelledAsync(ct);
        await SetPausedAsync(true, ct);
    }

    public async ValueTask ResumeAsync(CancellationToken ct = default)
    {
        CallerContext.Leave();
        await ready.EnsureOpen().OrCancelledAsync(ct);
        await SetPausedAsync(false, ct);
    }

    /// <summary>Pauses or resumes all triggers. Can also be called while the node starts.</summary>
    /// <exception cref="StorageException">The state could not be stored.</exception>
    public async ValueTask SetPausedAsync(bool paused, CancellationToken ct)
    {
        if (_pauseStore is not null)
        {
            await _pauseStore.SetTriggersPausedAsync(paused, ct);
        }

        if (paused)
        {
            events.Pause();
            return;
        }

        events.Resume();
        if (ready.IsReady)
        {
            // If the node is not ready yet, Node.StartEvents starts the deadline driver later.
            deadlines.Start();
        }
    }

    /// <summary>Restores the state from the store. Called before the first event runs.</summary>
    public void Recover()
    {
        if (_pauseStore is { TriggersPaused: true })
        {
            events.Pause();
        }
    }
}
