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
    private readonly ITriggerPause? _memory = engine as ITriggerPause;

    public bool ArePaused => events.IsPaused;

    public async ValueTask PauseAsync(CancellationToken ct = default)
    {
        await ready.Use().OrCancelledAsync(ct);
        await TurnAsync(true, ct);
    }

    public async ValueTask ResumeAsync(CancellationToken ct = default)
    {
        await ready.Use().OrCancelledAsync(ct);
        await TurnAsync(false, ct);
    }

    /// <summary>Pauses or resumes all triggers. Can also be called while the node starts.</summary>
    /// <exception cref="StorageException">The state could not be stored.</exception>
    public async ValueTask TurnAsync(bool paused, CancellationToken ct)
    {
        if (_memory is not null)
        {
            await _memory.SetTriggersPausedAsync(paused, ct);
        }

        if (paused)
        {
            events.Pause();
            return;
        }

        events.Resume();
        if (ready.IsReady)
        {
            // If the node is not ready yet, Node.BeginEvents starts the deadline driver later.
            deadlines.Start();
        }
    }

    /// <summary>Restores the state from the store. Called before the first event runs.</summary>
    public void Recover()
    {
        if (_memory is { TriggersPaused: true })
        {
            events.Pause();
        }
    }
}
