using System.Text;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>Compares the timers that code sets or deletes with the stored timers.</summary>
internal static class TimerReplacement
{
    public const string ConflictReason =
        "A timer fired or changed while it was being set. Try again.";

    /// <summary>Time that the commit of a database transaction is assumed not to exceed.</summary>
    private const long CommitMsMax = 5 * TimeSpan.MillisecondsPerMinute;

    /// <summary>Commits. Unchanged timers keep their occurrences, and others lose their events.</summary>
    public static ValueTask<CommitResult> CommitAsync(
        IStorageEngine engine,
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
            }
        }

        return changes is null
            ? engine.CommitAsync(partition, commit, ct)
            : CompareAsync(engine, catalog, partition, commit, [.. changes.Values], ct);
    }

    private static async ValueTask<CommitResult> CompareAsync(
        IStorageEngine engine,
        CatalogSnapshot catalog,
        PartitionId partition,
        Commit commit,
        Change[] changes,
        CancellationToken ct
    )
    {
        var (mark, id) = (commit.Mark(), commit.CommandId);
        do
        {
            foreach (var chunk in changes.Chunk(TimerLimits.FiringsPerCommit))
            {
                var stored = await chunk
                    .Select(one => TimerScan.GetAsync(engine, partition, one.Key).AsTask())
                    .AllEndedAsync();
                foreach (var (change, (value, number)) in chunk.Zip(stored))
                {
                    Add(commit, catalog, partition, change, TimerRecord.Decode(value.Span), number);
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

        return CommitResult.Rejected(CommitRejection.Unavailable, ConflictReason);
    }

    private static void Add(
        Commit commit,
        CatalogSnapshot catalog,
        PartitionId partition,
        Change change,
        TimerRecord? old,
        ulong number
    )
    {
        var (key, timer, wasDeleted) = change;
        if (!wasDeleted && old is not { When.At: null })
        {
            return;
        }

        if (
            !wasDeleted
            && catalog.CurrentOf(new(partition.App, old!.Function)).Function == timer!.Function
        )
        {
            old = old with { Function = timer.Function };
        }

        if (!wasDeleted && old!.IsSameAs(timer! with { Context = old.Context }))
        {
            // A failed condition ends a database transaction, so concurrent ones must not need it.
            if (commit.Transaction is null || old.NextMs < commit.StoreTimeMs + CommitMsMax)
            {
                commit.RequireRevision(key, number, KeyArea.System);
            }

            TimerChange.Move(commit, key, old with { Context = timer.Context });
        }
        else
        {
            TimerOwner.End(commit, partition.App, key, isDeleted: timer is null);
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

    private readonly record struct Change(byte[] Key, TimerRecord? Timer, bool WasDeleted);
}
