using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.History;
using Waverless.Invocations;

namespace Waverless.Kv;

/// <summary>Removes the earlier values of a deleted key from the store. Each step can be repeated.</summary>
/// <param name="commits">The node's pipeline.</param>
/// <param name="blobs">Deletes the key's blobs.</param>
/// <param name="tasks">Provides the delays.</param>
/// <param name="isBuiltIn">Whether the engine handles an <see cref="Erasure"/>.</param>
/// <param name="isLayoutStable">Returns whether no repartitioning of an app is running.</param>
internal sealed class KeyEraser(
    CommitPipeline commits,
    BlobCollector blobs,
    BackgroundTasks tasks,
    bool isBuiltIn,
    Func<string, ValueTask<bool>> isLayoutStable
)
{
    /// <summary>Number of change log entries that are rewritten in one step.</summary>
    private const int CommitsPerStep = 512;

    /// <summary>Number of commits that are searched in steps. The first step covers all older ones.</summary>
    private const int CommitsMax = 128 * 1024;

    /// <summary>Maximum wait for the events of a key to run before their values are erased.</summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan FirstPollDelay = TimeSpan.FromMilliseconds(2);

    /// <summary>The failures in the cluster's database. Null if there is no database.</summary>
    public IFailureStore? Failures { get; init; }

    /// <summary>Whether the host keeps objects in a bucket.</summary>
    public bool HasBucket { get; init; }

    /// <summary>Erases a key of an app from the histories of all nodes. Returns an error, or null.</summary>
    public Func<string, KvKey, CancellationToken, Task<string?>>? EraseHistories { get; init; }

    /// <summary>Removes the values that a key had up to a revision.</summary>
    /// <returns>The result of the first step that failed. Null if there is none.</returns>
    public async ValueTask<CommitResult?> EraseAsync(
        string app,
        KvKey key,
        ulong until,
        bool hasIndexes,
        CancellationToken ct
    )
    {
        // A repartitioning keeps hidden copies in other partitions, and purges these copies when it ends.
        var isStable = await PollAsync(() => isLayoutStable(app), LayoutGate.WaitTimeout, ct);
        var partition = commits.PartitionOf(app, key.Span);
        var lastChange = until;
        if (isBuiltIn && hasIndexes)
        {
            var expired = await SendAsync(partition, new(ErasureStep.Deadlines, key, until), ct);
            if (!expired.IsCommitted)
            {
                return expired;
            }

            lastChange = expired.Revision.Number;
        }

        return await EraseChangesAsync(partition, key, lastChange, ct)
            ?? await EraseBlobsAsync(partition, key, until)
            ?? (isBuiltIn ? await EraseObjectsAsync(partition, key, ct) : null)
            ?? (isBuiltIn ? await EraseCopiesAsync(partition, key, until, ct) : null)
            ?? await EraseInvocationsAsync(partition, key, ct)
            ?? (isStable ? null : Incomplete(key, $"App '{app}' is being repartitioned."));
    }

    private static CommitResult? Incomplete(
        KvKey key,
        string? reason,
        FailureCode code = FailureCode.None
    ) =>
        CommitResult.Rejected(
            CommitRejection.Unavailable,
            $"'{key}' was deleted, but copies of its values can remain. Erase the key again. {reason}",
            code
        );

    private async ValueTask<CommitResult?> EraseChangesAsync(
        PartitionId partition,
        KvKey key,
        ulong until,
        CancellationToken ct
    )
    {
        var commit = new Commit();
        var first = until - Math.Min(until, CommitsMax);
        for (var after = 0UL; after < until; )
        {
            var next = Math.Min(Math.Max(after, first) + CommitsPerStep, until);
            commit.Clear();
            commit.EraseHistory(key.Span, after, next);
            var result = await commits.CommitAsync(partition.App, partition, commit, default, ct);
            if (!result.IsCommitted)
            {
                return result;
            }

            after = next;
        }

        return null;
    }

    private async ValueTask<CommitResult?> EraseBlobsAsync(
        PartitionId partition,
        KvKey key,
        ulong until
    )
    {
        try
        {
            await blobs.EraseAsync(partition, key, until);
            return null;
        }
        catch (StorageException failure)
        {
            return Incomplete(key, failure.Message, failure.Code);
        }
    }

    private async ValueTask<CommitResult?> EraseObjectsAsync(
        PartitionId home,
        KvKey key,
        CancellationToken ct
    )
    {
        try
        {
            await foreach (var partition in FindObjectPlacesAsync(home))
            {
                var result = await SendAsync(partition, new(ErasureStep.Objects, key), ct);
                if (!result.IsCommitted && result.Status != CommitStatus.ConditionFailed)
                {
                    return Incomplete(key, result.Reason, result.Code);
                }
            }

            return null;
        }
        catch (StorageException failure)
        {
            return Incomplete(key, failure.Message, failure.Code);
        }
    }

    /// <summary>A bucket also keeps the objects that a key had before a repartitioning.</summary>
    private async IAsyncEnumerable<PartitionId> FindObjectPlacesAsync(PartitionId home)
    {
        yield return home;
        var count = HasBucket && home.Epoch > PartitionId.PlainEpoch ? PartitionId.CountMax : 0;
        foreach (var number in Enumerable.Range(0, count).Where(number => number != home.Number))
        {
            var other = new RecordReader(commits.Engine, new PartitionId(home.App, number));
            if (await other.ReadEntryAsync(ObjectKeys.Home.Utf8) is not null)
            {
                yield return other.Home;
            }
        }
    }

    private async ValueTask<CommitResult?> EraseInvocationsAsync(
        PartitionId home,
        KvKey key,
        CancellationToken ct
    )
    {
        try
        {
            var error = EraseHistories is null ? null : await EraseHistories(home.App, key, ct);

            // Dumps outlive every retention, and any failure of the sharing apps can quote the values.
            var sharing = commits.Catalog.AppsWithAccessTo(home.App).ToHashSet();
            foreach (var app in commits.Catalog.AppsWithAccessTo(home.App, includesHost: true))
            {
                UsedKeys? used = sharing.Contains(app) ? null : UsedKeys.OfWholeApp(home.App);
                await (Failures?.RedactAsync(app, used) ?? Task.CompletedTask);
            }

            return error is null ? null : Incomplete(key, error);
        }
        catch (StorageException failure)
        {
            return Incomplete(key, failure.Message, failure.Code);
        }
    }

    /// <summary>Erases the values in events and in the shared log.</summary>
    private async ValueTask<CommitResult?> EraseCopiesAsync(
        PartitionId home,
        KvKey key,
        ulong until,
        CancellationToken ct
    )
    {
        foreach (var (partition, name) in PlacesOf(home, key))
        {
            var drain = new Erasure(ErasureStep.Drain, name, until);
            await PollAsync(
                async () =>
                    (await SendAsync(partition, drain, ct)).Status != CommitStatus.ConditionFailed,
                DrainTimeout,
                ct
            );
            var result = await SendAsync(partition, drain with { Step = ErasureStep.Events }, ct);
            if (!result.IsCommitted && result.Status != CommitStatus.ConditionFailed)
            {
                return Incomplete(key, result.Reason, result.Code);
            }

            if (await SendAsync(partition, Erasure.Purge, ct) is { IsCommitted: false } failed)
            {
                return Incomplete(key, failed.Reason, failed.Code);
            }
        }

        return null;
    }

    /// <summary>Returns the partitions and keys of the events with the values, senders first.</summary>
    private IEnumerable<(PartitionId, KvKey)> PlacesOf(PartitionId home, KvKey key)
    {
        var qualified = new KvKey(QualifiedKey.Of(home.App, key.Span));
        List<(PartitionId, KvKey)> places = [(home, key)];
        foreach (var target in commits.Catalog.TriggersOn(home.App).Find(key.Span))
        {
            if (target.CapturesWrites && target.Function.App != home.App)
            {
                places.AddRange((home, qualified), (new(target.Function.App, 0), qualified));
            }
            else if (target.CapturesWrites && home.Epoch > PartitionId.PlainEpoch)
            {
                // A repartitioning leaves dead letters in their partitions.
                var count =
                    commits.Catalog.Apps.GetValueOrDefault(home.App)?.LayoutGate.Involved ?? 0;
                places.AddRange(
                    Enumerable
                        .Range(0, count)
                        .Select(number => (home with { Number = number }, key))
                );
            }
        }

        return places.Distinct();
    }

    private ValueTask<CommitResult> SendAsync(
        PartitionId partition,
        Erasure erasure,
        CancellationToken ct
    ) => commits.CommitQuietlyAsync(partition, erasure.ToCommit(), ct);

    /// <summary>Waits for a condition. Returns false after the timeout.</summary>
    private ValueTask<bool> PollAsync(
        Func<ValueTask<bool>> isDone,
        TimeSpan timeout,
        CancellationToken ct
    ) =>
        new Poll(tasks.Delays, Backoff.From(FirstPollDelay)) { Timeout = timeout }.RepeatAsync(
            isDone,
            done => done || tasks.IsStopping,
            ct
        );
}
