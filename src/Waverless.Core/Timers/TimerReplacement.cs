using System.Text;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>Compares the timers that code sets or deletes with the stored timers.</summary>
internal static class TimerReplacement
{
    /// <summary>Time that the commit of a database transaction is assumed not to exceed.</summary>
    private const long CommitMsMax = 5 * TimeSpan.MillisecondsPerMinute;

    /// <summary>Time for which a deleted timer keeps the id of its last workflow.</summary>
    private const long WorkflowLifetimeMs = 365 * TimeSpan.MillisecondsPerDay;

    /// <summary>Commits. Unchanged timers keep their occurrences, and others lose their events.</summary>
    public static ValueTask<CommitResult> CommitAsync(
        IStorageEngine engine,
        EventQueues queues,
        CatalogSnapshot catalog,
        PartitionId partition,
        Commit commit,
        CancellationToken ct
    )
    {
        Dictionary<KvKey, Change>? changes = null;
        for (var reader = commit.Read(); reader.TryRead(out var o); )
        {
            if (
                o is { Area: KeyArea.System, Tag: CommitTag.Put or CommitTag.Delete }
                && TimerKeys.IsTimer(o.Key)
            )
            {
                var (key, timer) = (
                    o.Key.ToArray(),
                    o.Tag == CommitTag.Put ? TimerRecord.Decode(o.Value) : null
                );
                var earlier = (changes ??= []).GetValueOrDefault(new KvKey(key));
                changes[new KvKey(key)] = new(key, timer, timer is null || earlier.WasDeleted);
                if (
                    !earlier.WasDeleted
                    && TimerNames.SharedKeyOf(key, timer?.Context.Baggage.Tenant) is { } shared
                )
                {
                    changes[new KvKey(shared)] = new(shared, timer, WasDeleted: false)
                    {
                        NewKey = key,
                    };
                }
            }
        }

        return changes is null
            ? engine.CommitAsync(partition, commit, ct)
            : CompareAsync(engine, queues, catalog, partition, commit, [.. changes.Values], ct);
    }

    private static async ValueTask<CommitResult> CompareAsync(
        IStorageEngine engine,
        EventQueues queues,
        CatalogSnapshot catalog,
        PartitionId partition,
        Commit commit,
        Change[] changes,
        CancellationToken ct
    )
    {
        var records = new RecordReader(engine, partition);
        var isKeyed = catalog.Apps.GetValueOrDefault(partition.App) is { Partitions.IsKeyed: true };
        var (mark, id) = (commit.Mark(), commit.CommandId);
        do
        {
            foreach (var chunk in changes.Chunk(TimerLimits.FiringsPerCommit))
            {
                var stored = await chunk
                    .Select(one => records.ReadEntryAsync(one.Key).AsTask())
                    .AllEndedAsync();

                // This key is read last, because the commit that deletes a fired timer writes it.
                var hasSent =
                    isKeyed
                    && stored.Any(entry => entry is null)
                    && await records.ReadEntryAsync(TimerKeys.Sent, ct) is not null;
                foreach (var (change, entry) in chunk.Zip(stored))
                {
                    var (_, value, number, _) = entry ?? default;
                    var old = TimerRecord.Decode(value.Span);
                    Add(commit, queues, catalog, partition, change, old, number, hasSent);
                    if (
                        (old is null || change.Timer is null)
                        && (old ?? change.Timer) is { When.At: null } timer
                        && catalog.TryFind(partition.App, timer.Function, out var function)
                        && function.Manifest.IsWorkflow
                    )
                    {
                        await KeepWorkflowAsync(engine, partition, commit, change);
                    }
                }
            }

            var result = await engine.CommitAsync(partition, commit, ct);
            if (
                result.Status != CommitStatus.ConditionFailed
                || result.FailedCondition < mark.Conditions
            )
            {
                return result;
            }

            commit.ResetTo(mark);
            commit.SetCommandId(id);
        } while (commit.Transaction is null);

        return CommitResult.Rejected(
            CommitRejection.Unavailable,
            "A timer fired or changed while it was being set. Try again.",
            FailureCode.Contended
        );
    }

    /// <summary>Lets the id of a timer's last workflow expire only while the timer is deleted.</summary>
    private static async ValueTask KeepWorkflowAsync(
        IStorageEngine engine,
        PartitionId partition,
        Commit commit,
        Change change
    )
    {
        var key = TimerKeys.WorkflowOf(change.Key);
        if (
            await new RecordReader(engine, partition).ReadEntryAsync(key) is
            (_, var id, var number, _)
        )
        {
            commit.RequireRevision(key, number, KeyArea.System);
            commit.Delete(key, KeyArea.System);
            if (change.Timer is null)
            {
                commit.PutFor(key, id.Span, WorkflowLifetimeMs, KeyArea.System);
            }
            else
            {
                commit.Put(key, id.Span, KeyArea.System);
            }
        }
    }

    private static void Add(
        Commit commit,
        EventQueues queues,
        CatalogSnapshot catalog,
        PartitionId partition,
        Change change,
        TimerRecord? old,
        ulong number,
        bool hasSent
    )
    {
        var (key, timer, endsEvents) = change;
        var mayFire = old?.NextMs < commit.StoreTimeMs + CommitMsMax;
        if (!endsEvents && old is null)
        {
            // A one-time timer that has fired has no record, but its event can still wait.
            endsEvents =
                hasSent
                || timer!.When.MayOverlap
                || TimerChange.PlaceOf(catalog, partition, timer).Home != partition
                || queues.MayHaveTimer(partition, timer.Function, new KvKey(key));
        }
        else if (!endsEvents && old!.When.At is not null && mayFire)
        {
            endsEvents = commit.Transaction is not null;
            if (!endsEvents)
            {
                commit.RequireRevision(key, number, KeyArea.System);
            }
        }

        if (!endsEvents && old is not { When.At: null })
        {
            return;
        }

        if (
            !endsEvents
            && catalog.CurrentOf(new(partition.App, old!.Function)).Function == timer!.Function
        )
        {
            old = old with { Function = timer.Function };
        }

        if (!endsEvents && old!.IsSameAs(timer! with { Context = old.Context }))
        {
            // A failed condition ends a database transaction, so concurrent ones must not need it.
            if (commit.Transaction is null || mayFire)
            {
                commit.RequireRevision(key, number, KeyArea.System);
            }

            TimerChange.Move(commit, change.NewKey ?? key, old with { Context = timer.Context });
        }
        else
        {
            TimerOwner.End(commit, partition.App, key);
            if (old is null && hasSent && change.WasDeleted)
            {
                // A one-time timer that has fired leaves no record of its event's partition.
                new SweepRequest(
                    Encoding.UTF8.GetString(key),
                    partition.App,
                    "",
                    SweepRequest.AllNodes
                ).AddTo(commit);
            }

            old ??= timer;
            if (
                old is not null
                && TimerChange.PlaceOf(catalog, partition, old).Home is var home
                && home != partition
            )
            {
                // Another node can have the events.
                new SweepRequest(
                    Encoding.UTF8.GetString(key),
                    home.App,
                    old.Function,
                    home.Number
                ).AddTo(commit);
            }
        }
    }

    private readonly record struct Change(byte[] Key, TimerRecord? Timer, bool WasDeleted)
    {
        /// <summary>Key of the tenant's timer that replaces this shared timer. Otherwise null.</summary>
        public byte[]? NewKey { get; init; }
    }
}
