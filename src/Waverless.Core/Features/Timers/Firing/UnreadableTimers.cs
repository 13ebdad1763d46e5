using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>
/// Reports timers whose record, cron expression or time zone this node cannot read, and resumes the timers
/// when they become readable. Thread-safe.
/// </summary>
/// <remarks>
/// Only one timer is checked for each partition and reason. After a restart or a move,
/// <see cref="TimerSetup"/> sets the alarms again.
/// </remarks>
internal sealed class UnreadableTimers(DeadlineParts parts)
{
    public const string UnknownRecord =
        "Its record is damaged, or is from a later version of Waverless.";

    private readonly Lock _lock = new();
    private readonly Dictionary<(PartitionId Partition, string Reason), byte[]> _examples = [];

    /// <summary>Reports a stored timer if it is unreadable. Null stands for an unknown record.</summary>
    public void Check(PartitionId partition, KvKey key, TimerRecord? timer)
    {
        if (ReasonOf(timer) is { } reason)
        {
            Add(partition, key.Span.ToArray(), reason);
        }
    }

    public void Add(PartitionId partition, byte[] key, string reason)
    {
        using var locked = _lock.EnterScope();
        if (_examples.TryAdd((partition, reason), key))
        {
            Log.TimerBroken(parts.Logger, partition, TimerKeys.NameOf(key), reason);
            Report(partition);
            parts.Tasks.Recheck(() => ReviewAsync(partition, key, reason));
        }
    }

    private static string? ReasonOf(TimerRecord? timer) =>
        timer is null ? UnknownRecord
        : timer.When.Cron is null || TimerSchedule.TryCreate(timer.When, out _, out var reason)
            ? null
        : reason;

    /// <summary>Returns whether the timer needs another review.</summary>
    private async Task<bool> ReviewAsync(PartitionId partition, byte[] key, string reason)
    {
        var isListed = true;
        try
        {
            if (
                !parts.IsLocal(partition)
                || await new RecordReader(parts.Engine, partition).ReadEntryAsync(key)
                    is not { } stored
                || ReasonOf(TimerRecord.Decode(stored.Value.Span)) != reason
            )
            {
                isListed = false;
                await ResumeAsync(partition, reason);
            }
        }
        catch (StorageException)
        {
            // The next check repeats the review.
            Add(partition, key, reason);
        }

        return isListed;
    }

    private async Task ResumeAsync(PartitionId partition, string reason)
    {
        lock (_lock)
        {
            _examples.Remove((partition, reason));
        }

        if (parts.IsLocal(partition))
        {
            await foreach (var entry in TimerScan.ReadAsync(parts.Engine, partition, "timer/"))
            {
                Check(partition, entry.Key, TimerRecord.Decode(entry.Value.Span));
            }

            parts.ResumeTimers(partition.App);
        }

        Report(partition);
    }

    private void Report(PartitionId partition)
    {
        using var locked = _lock.EnterScope();
        if (
            _examples.FirstOrDefault(one => one.Key.Partition == partition) is
            ((_, var reason), { } key)
        )
        {
            parts.Tasks.Health.GiveUp(
                TimerWork.TimerRead,
                partition,
                $"Timer '{TimerKeys.NameOf(key)}' waits until you update this node or its time zone data, "
                    + $"or replace or delete the timer. {reason}"
            );
        }
        else
        {
            parts.Tasks.Health.Clear(TimerWork.TimerRead, partition);
        }
    }
}
