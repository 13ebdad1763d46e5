using System.Text;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Passes due messages to their lane, or stores them again as ready events. Thread-safe.</summary>
/// <remarks>
/// Delayed messages are read in the order of their due times, and only a limited number fits into memory.
/// The messages of a paused or busy fairness key would therefore hold back all other keys. As ready
/// events, they can wait on disk.
/// </remarks>
internal sealed class DueSpill(
    OwnedPartition partition,
    string function,
    Action<List<PendingEvent>> enqueue,
    Func<bool> hasBacklog,
    Action<PendingEvent> spilled,
    EventParts parts
)
{
    private const int PerCommit = 128;

    private readonly Lock _lock = new();
    private readonly Queue<PendingEvent[]> _chunks = new();
    private TaskCompletionSource? _writing;
    private bool _hasSeenKey;
    private bool _isSpilling;

    /// <summary>Completes when no message waits to be stored again.</summary>
    public Task Written => Volatile.Read(ref _writing)?.Task ?? Task.CompletedTask;

    public void Deliver(List<PendingEvent> due, bool isHalfFull)
    {
        bool isSpilling,
            mustStart;
        lock (_lock)
        {
            // Later messages must not overtake those that were stored again.
            _hasSeenKey |= due.Exists(pending => pending.Record.FairnessKey is not null);
            isSpilling = _isSpilling =
                (isHalfFull && _hasSeenKey)
                || _writing is not null
                || (_isSpilling && hasBacklog());
            foreach (var chunk in isSpilling ? due.Chunk(PerCommit) : [])
            {
                _chunks.Enqueue(chunk);
            }

            mustStart = isSpilling && _writing is null;
            if (mustStart)
            {
                _writing = new(TaskCreationOptions.RunContinuationsAsynchronously);
            }
        }

        if (mustStart)
        {
            parts.Tasks.Start(WriteAsync);
        }
        else if (!isSpilling)
        {
            enqueue(due);
        }
    }

    private PendingEvent[]? NextChunk()
    {
        lock (_lock)
        {
            if (!_chunks.TryDequeue(out var chunk))
            {
                _writing!.SetResult();
                _writing = null;
            }

            return chunk;
        }
    }

    private async Task WriteAsync()
    {
        while (NextChunk() is { } chunk)
        {
            if (
                !parts.Tasks.IsStopping
                && !partition.IsHeld
                && await parts.Records.CommitAsync(partition.Id, CommitOf(chunk))
            )
            {
                Array.ForEach(chunk, spilled);
            }
            else
            {
                // The outcome of the commit can be unknown.
                Array.ForEach(chunk, pending => pending.MayHaveDuplicate = true);
                enqueue([.. chunk]);
            }
        }
    }

    private Commit CommitOf(PendingEvent[] chunk)
    {
        var name = Encoding.UTF8.GetBytes(function);
        var commit = new Commit { Ownership = partition.Ownership };
        foreach (var pending in chunk)
        {
            commit.RequireEvent(name, pending.State, pending.Position);
            commit.Complete(name, pending.State, pending.Position);
            commit.AddEvent(
                EventCondition.Always,
                default,
                target: null,
                name,
                EventState.Ready,
                0,
                pending.Position.Priority,
                pending.Record with
                {
                    Source = pending.Id,
                    Timing = new DueTiming(pending.Position.DueMs),
                }
            );
        }

        return commit;
    }
}
