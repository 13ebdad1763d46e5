using System.Buffers;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Timers;

namespace Waverless.Nodes;

/// <summary>
/// Pauses and resumes the events, timers and key expiry of a node. The state survives a restart if
/// the data does.
/// </summary>
internal sealed class TriggerSwitch(
    EventQueues events,
    DeadlineDriver deadlines,
    IStorageEngine engine,
    NodeReadiness ready
) : ITriggerSwitch
{
    // A durable engine without ITriggerPause keeps the state in this record.
    private static readonly PartitionId Metadata = new(PartitionId.MetadataApp, 0);
    private static readonly KvKey PausedKey = "triggers/paused";

    private readonly ITriggerPause? _pauseStore = engine.As<ITriggerPause>();

    public bool ArePaused => events.IsPaused;

    private bool UsesRecord =>
        _pauseStore is null && engine.Capabilities.HasFlag(StorageCapabilities.SurvivesProcess);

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
        else if (UsesRecord)
        {
            await WriteRecordAsync(paused, ct);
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
    public async ValueTask RecoverAsync(CancellationToken ct)
    {
        if (_pauseStore is { TriggersPaused: true } || (UsesRecord && await HasRecordAsync(ct)))
        {
            events.Pause();
        }
    }

    private async Task<bool> HasRecordAsync(CancellationToken ct)
    {
        var into = new ArrayBufferWriter<byte>();
        return (await engine.GetAsync(Metadata, PausedKey, ReadOptions.System, into, ct)).Found;
    }

    private async Task WriteRecordAsync(bool paused, CancellationToken ct)
    {
        var commit = new Commit();
        if (paused)
        {
            commit.Put(PausedKey.Span, [], KeyArea.System);
        }
        else
        {
            commit.Delete(PausedKey.Span, KeyArea.System);
        }

        if (await engine.CommitAsync(Metadata, commit, ct) is { IsCommitted: false } result)
        {
            throw new StorageException(
                StorageError.Failed,
                $"The state of the triggers was not stored: {result.Reason}"
            );
        }
    }
}
