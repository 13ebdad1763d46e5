using System.Text;
using Waverless.Events;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>
/// Keeps due timers suspended until their previous runs have ended, or have started if runs may overlap.
/// Thread-safe.
/// </summary>
/// <remarks>After a restart or a move, <see cref="TimerSetup"/> sets their alarms again.</remarks>
internal sealed class BusyTimers(DeadlineParts parts) : IDisposable
{
    /// <summary>Interval of the checks for workflows and jobs on other nodes, and after failures.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    /// <summary>Interval of the checks for events on other nodes, and for the starts of runs.</summary>
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string App, KvKey Awaited), HashSet<(PartitionId, KvKey)>> _held =
    [];
    private ITimer? _checks;
    private long _checkedAt;

    /// <summary>Returns the ordering key or probe of the run that a timer waits for, or null.</summary>
    public async ValueTask<KvKey?> FindAsync(PartitionId partition, byte[] key, TimerRecord timer)
    {
        if (timer.When.At is not null)
        {
            return default;
        }

        var catalog = parts.Catalog.Current;
        var home = TimerChange.PlaceOf(catalog, partition, timer).Home;
        catalog.TryFind(partition.App, timer.Function, out var function);
        var address = function?.Address ?? new(partition.App, timer.Function);
        var job = TimerJobs.AppliesTo(parts.Commits, address, key)
            ? await TimerJobs.ReadLastAsync(
                new(parts.Engine, partition),
                new(parts.Engine, home),
                key
            )
            : null;
        if (timer.When.MayOverlap && job is null)
        {
            return await HasUnstartedAsync(partition, key, home, address.Function)
                ? StartOf(key)
                : default(KvKey?);
        }

        if (timer.When.MayOverlap)
        {
            return job is { HasEnded: false, State: not JobState.Running, Attempts: 0 }
                ? StartOf(key)
                : default(KvKey?);
        }

        if (job is { HasEnded: false })
        {
            return new KvKey(key);
        }

        foreach (
            var name in function?.Manifest.FormerNames.Add(function.Manifest.Name)
                ?? [timer.Function]
        )
        {
            var own = new KvKey(
                TimerKeys.IsDeclared(key) ? TimerKeys.TimerOf(name, isDeclared: true)
                : timer.Due is null ? key
                : TimerKeys.TimerOfTenant(name, timer.PartitionKey!)
            );
            if (parts.Events.HasTimer(home, name, own))
            {
                return own;
            }

            if (
                !parts.IsLocal(home)
                && TimerKeys.ProbeOf(name, own) is var probe
                && await new RecordReader(parts.Engine, home).ReadEntryAsync(probe.Utf8) is not null
            )
            {
                return probe;
            }

            if (
                function is { Manifest.IsWorkflow: true }
                && await new RecordReader(parts.Engine, home).ReadEntryAsync(
                    TimerKeys.StartedBy(own.Span)
                )
                    is { Value: var id }
                && await parts
                    .Catalog.Plugins.Find<IReceiverDirectory>()!
                    .IsOpenAsync(
                        parts.Engine,
                        parts.Catalog,
                        function.Address,
                        Encoding.UTF8.GetString(id.Span)
                    )
            )
            {
                return new KvKey(id);
            }
        }

        return default;
    }

    /// <summary>Called when an event has released its ordering key.</summary>
    public void OnReleased(string app, PendingEvent pending)
    {
        if (
            _checks is not null
            && (
                pending.Record.Kind == EventKind.Timer
                || pending.Job is not null
                || EventHeaders.Has(pending.Record.Key.Span, EventTraits.Addressed)
            )
        )
        {
            using var locked = _lock.EnterScope();
            var key = pending.OrderingKey;
            var awaited = TimerRuns.IsOverlapKey(key.Span) ? StartOf(key.Span) : key;
            if (_held.Remove((app, awaited), out var timers))
            {
                Review(timers);
            }
        }
    }

    /// <summary>Sets the alarms of suspended timers as soon as the timers are not busy.</summary>
    public void Review(IReadOnlyCollection<(PartitionId, KvKey)> timers)
    {
        if (timers.Count > 0 && !parts.Tasks.IsStopping)
        {
            parts.Tasks.Start(async () =>
            {
                foreach (var chunk in timers.Chunk(TimerLimits.FiringsPerCommit))
                {
                    foreach (var review in chunk.Select(TryReviewAsync).ToList())
                    {
                        await review;
                    }
                }
            });
        }

        async Task TryReviewAsync((PartitionId, KvKey) timer)
        {
            var (partition, key) = timer;
            try
            {
                await ReviewAsync(partition, key);
            }
            catch (StorageException failure)
            {
                Fail(partition, key, failure.Message);
            }
        }
    }

    public void Dispose() => _checks?.Dispose();

    /// <summary>Returns the key that a timer awaits until any of its overlapping runs has started.</summary>
    private static KvKey StartOf(ReadOnlySpan<byte> key) =>
        new(TimerRuns.OverlapKeyOf([.. key.TrimStart("0123456789"u8)], momentMs: 0));

    /// <summary>Returns whether the last event of a timer whose runs may overlap waits to start.</summary>
    private async ValueTask<bool> HasUnstartedAsync(
        PartitionId partition,
        byte[] key,
        PartitionId home,
        string function
    )
    {
        var records = new RecordReader(parts.Engine, partition);
        if (
            await records.ReadRecordAsync(TimerKeys.StartedBy(key), default) is not { } stored
            || !TimerRuns.IsOverlapKey(stored.Span)
        )
        {
            return false;
        }

        var last = new KvKey(stored);
        return parts.IsLocal(home)
            ? parts.Events.HasTimer(home, function, last)
            : await new RecordReader(parts.Engine, home).ReadEntryAsync(
                TimerKeys.ProbeOf(function, last).Utf8
            )
                is not null;
    }

    private async Task ReviewAsync(PartitionId partition, KvKey key)
    {
        // The run can end before the timer is listed, so each new wait is checked again.
        for (var listed = default(KvKey?); parts.IsLocal(partition); )
        {
            var (_, value, number, _) =
                await new RecordReader(parts.Engine, partition).ReadEntryAsync(key.Utf8) ?? default;
            if (TimerRecord.Decode(value.Span) is not { } timer)
            {
                return;
            }

            if (await FindAsync(partition, key.Span.ToArray(), timer) is not { } awaited)
            {
                var commit = new Commit();
                commit.RequireRevision(key.Span, number, KeyArea.System);
                commit.PutUntil(TimerKeys.AlarmOf(key.Span), default, timer.NextMs, KeyArea.System);
                if (
                    await parts.Records.TryCommitAsync(partition, commit)
                    is not (CommitStatus.Committed or CommitStatus.ConditionFailed)
                )
                {
                    Fail(partition, key, "The store rejected a commit");
                }

                return;
            }

            if (awaited == listed)
            {
                return;
            }

            Hold(partition, key, awaited);
            listed = awaited;
        }
    }

    private void Fail(PartitionId partition, KvKey key, string reason)
    {
        parts.Tasks.Health.Fail(TimerWork.Deadlines, partition, reason);
        Hold(partition, key, key);
    }

    private void Hold(PartitionId partition, KvKey key, KvKey awaited)
    {
        using var locked = _lock.EnterScope();
        _held.TryAdd((partition.App, awaited), []);
        _held[(partition.App, awaited)].Add((partition, key));
        if (_checks is null && !parts.Tasks.IsStopping)
        {
            _checks = parts.Tasks.CreateTimer(ReviewDue);
            _checks.Change(ProbeInterval, ProbeInterval);
        }
    }

    private void ReviewDue()
    {
        using var locked = _lock.EnterScope();
        var isAll = parts.Tasks.Elapsed(_checkedAt) >= CheckInterval;
        _checkedAt = isAll ? parts.Tasks.Timestamp : _checkedAt;
        var due = _held
            .Where(one =>
                isAll
                || TimerKeys.ParseProbe(one.Key.Awaited.Span) is not null
                || TimerRuns.IsOverlapKey(one.Key.Awaited.Span)
            )
            .ToList();
        if (_held.Count == 0)
        {
            Interlocked.Exchange(ref _checks, null)?.Dispose();
        }

        due.ForEach(one => _held.Remove(one.Key));
        Review([.. due.SelectMany(one => one.Value)]);
    }
}
