using System.Text;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>Keeps due timers suspended until their previous runs have ended. Thread-safe.</summary>
/// <remarks>After a restart or a move, <see cref="TimerSetup"/> sets their alarms again.</remarks>
internal sealed class BusyTimers(DeadlineParts parts) : IDisposable
{
    /// <summary>Interval of the checks for workflows on other nodes, and after failures.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string App, KvKey Awaited), HashSet<(PartitionId, KvKey)>> _held =
    [];
    private ITimer? _checks;

    /// <summary>Returns the ordering key of the event or workflow that a timer waits for, or null.</summary>
    public async ValueTask<KvKey?> FindAsync(PartitionId partition, byte[] key, TimerRecord timer)
    {
        if (!parts.IsStrict || timer.When is { MayOverlap: true } or { At: not null })
        {
            return default;
        }

        var catalog = parts.Catalog.Current;
        var home = FiringCommit.PlaceOf(catalog, partition, timer).Home;
        catalog.TryFind(partition.App, timer.Function, out var function);
        foreach (
            var name in function?.Manifest.FormerNames.Add(function.Manifest.Name)
                ?? [timer.Function]
        )
        {
            var own = new KvKey(
                TimerKeys.IsDeclared(key) ? TimerKeys.TimerOf(name, isDeclared: true) : key
            );
            if (
                parts.Events.Find(home)?.FindLane(name) is { } lane
                && lane.Queue.Use(lane, state => state.Spill.HasTimer(own))
            )
            {
                return own;
            }

            if (
                function is { Manifest.IsWorkflow: true }
                && await TimerScan.GetAsync(parts.Engine, home, TimerKeys.WorkflowOf(own.Span))
                    is (var id, > 0)
                && await parts.IsRunning(function, Encoding.UTF8.GetString(id.Span))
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
                || WorkflowInput.IsIn(pending.Record.Key.Span)
            )
        )
        {
            using var locked = _lock.EnterScope();
            if (_held.Remove((app, pending.OrderingKey), out var timers))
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
                foreach (var (partition, key) in timers)
                {
                    try
                    {
                        await ReviewAsync(partition, key);
                    }
                    catch (StorageException failure)
                    {
                        Fail(partition, key, failure.Message);
                    }
                }
            });
        }
    }

    public void Dispose() => _checks?.Dispose();

    private async Task ReviewAsync(PartitionId partition, KvKey key)
    {
        // The run can end before the timer is listed, so each new wait is checked again.
        for (var listed = default(KvKey?); parts.IsLocal(partition); )
        {
            var (value, number) = await TimerScan.GetAsync(parts.Engine, partition, key.Utf8);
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
        parts.Tasks.Health.Fail(WorkKind.Deadlines, partition, reason);
        Hold(partition, key, key);
    }

    private void Hold(PartitionId partition, KvKey key, KvKey awaited)
    {
        using var locked = _lock.EnterScope();
        _held.TryAdd((partition.App, awaited), []);
        _held[(partition.App, awaited)].Add((partition, key));
        if (_checks is null && !parts.Tasks.IsStopping)
        {
            _checks = parts.Tasks.CreateTimer(ReviewAll);
            _checks.Change(CheckInterval, CheckInterval);
        }
    }

    private void ReviewAll()
    {
        using var locked = _lock.EnterScope();
        Review([.. _held.Values.SelectMany(timers => timers)]);
        _held.Clear();
    }
}
