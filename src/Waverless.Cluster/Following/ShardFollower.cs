using System.Diagnostics.CodeAnalysis;
using Waverless.Cluster.Leases;
using Waverless.Cluster.Placement;
using Waverless.Cluster.Updates;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Kv.Logs;

namespace Waverless.Cluster.Following;

/// <summary>
/// Keeps replicas of the shards that their owners offer to this node, and deletes all other replicas.
/// One task at a time works on a shard. Thread-safe.
/// </summary>
/// <param name="parts">The dependencies.</param>
/// <param name="changed">Called when <see cref="Prepared"/> has grown.</param>
internal sealed class ShardFollower(LeaseParts parts, Action changed)
{
    /// <summary>Failed attempts in a row after which the owner of a shard stops waiting.</summary>
    private const int AttemptsMax = 3;

    private const string AllShards = "the partitions of other nodes";

    /// <summary>Time for which a replica outlives its offer, which can return with the next plan.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(30);

    /// <summary>Delay after <see cref="AttemptsMax"/> failures. It grows with each further one.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();
    private readonly SortedDictionary<int, Followed> _shards = [];

    // Updates have their own slots, so that they do not wait for the load of a whole partition.
    private readonly Gate _loads = new(concurrency: 2, queueMax: int.MaxValue);
    private readonly Gate _updates = new(concurrency: 2, queueMax: int.MaxValue);
    private bool _isFinding;
    private int _findFailures;

    /// <summary>The shards that this node follows closely, or has failed to follow.</summary>
    public List<int> Prepared
    {
        get
        {
            lock (_gate)
            {
                var hasFailed = _findFailures >= AttemptsMax;
                return [.. _shards.Where(s => s.Value.IsPrepared || hasFailed).Select(s => s.Key)];
            }
        }
    }

    private IPartitionReplicas Replicas => ((ILoggedEngine)parts.Engine).Replicas!;

    private TimeSpan Now => parts.Database.Lease.Now;

    /// <summary>
    /// Follows a fenced shard that this node has given away, because its next owner often offers it back.
    /// </summary>
    /// <exception cref="StorageException">The disk has failed.</exception>
    public void Keep(int shard)
    {
        foreach (
            var id in parts.Engine.Partitions.Where(id => PartitionOwners.ShardOf(id) == shard)
        )
        {
            Replicas.Demote(id);
        }

        lock (_gate)
        {
            Want(shard);
        }
    }

    /// <summary>Applies a new view of the registry, and starts to update the replicas.</summary>
    public void Step(Roster roster)
    {
        List<int> due = [];
        List<(int, Followed)> ended = [];
        lock (_gate)
        {
            // Replicas of an earlier process wait for an offer, or for the shard itself.
            foreach (var shard in Replicas.Ids.Select(PartitionOwners.ShardOf))
            {
                _ = Add(shard);
            }

            foreach (var shard in roster.OffersTo(roster.Self.Id))
            {
                Want(shard);
            }

            foreach (var (shard, followed) in _shards)
            {
                var owner = roster.Find(roster.OwnerOf(shard));
                if (owner is not { IsLive: true } || !parts.IsReady)
                {
                    followed.WantedAt = Now;
                }

                var isUnwanted =
                    owner == roster.Self
                        ? !parts.Owners.IsClosed(shard)
                        : Now - followed.WantedAt > GracePeriod;

                // An end that has begun is completed, also if the offer has returned meanwhile.
                if (isUnwanted || followed.Ended.IsCancellationRequested)
                {
                    ended.Add((shard, followed));
                }
                else if (owner != roster.Self && followed.IsDue(Now) && !_isFinding)
                {
                    due.Add(shard);
                }
            }

            _isFinding |= due.Count > 0;
        }

        foreach (var (shard, followed) in ended)
        {
            followed.Ended.Cancel();
            Run(followed, () => EndAsync(shard));
        }

        if (due.Count > 0)
        {
            parts.Start(() => FindAsync(due));
        }
    }

    private static string SubjectOf(int shard) => $"shard {shard}";

    private Followed Add(int shard) =>
        _shards.TryGetValue(shard, out var known)
            ? known
            : _shards[shard] = new() { WantedAt = Now };

    private void Want(int shard)
    {
        var followed = Add(shard);
        (followed.WantedAt, followed.IsOffered) = (Now, true);
    }

    /// <summary>Starts work on a shard, unless other work is running.</summary>
    private void Run(Followed followed, Func<Task> work)
    {
        if (followed.Mutex.TryEnter())
        {
            parts.Start(async () =>
            {
                try
                {
                    await work();
                }
                finally
                {
                    followed.Mutex.Exit();
                }
            });
        }
    }

    private async Task FindAsync(List<int> shards)
    {
        ILookup<int, LogHead>? heads = null;
        try
        {
            var found = await parts.Database.Log.FindAsync(shards, parts.Stopping);
            heads = found.ToLookup(head => PartitionOwners.ShardOf(head.Partition));
            parts.Health.Clear(ClusterWork.Follow, AllShards);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            Report(AllShards, failure);
        }

        List<KeyValuePair<int, Followed>> due;
        lock (_gate)
        {
            (_isFinding, _findFailures) = (false, heads is null ? _findFailures + 1 : 0);
            due = [.. _shards.Where(entry => heads is not null && shards.Contains(entry.Key))];
        }

        foreach (var (shard, followed) in due)
        {
            Run(followed, () => FollowAsync(shard, followed, [.. heads![shard]]));
        }
    }

    private async Task FollowAsync(int shard, Followed followed, List<LogHead> heads)
    {
        var slots = followed.Rounds == 0 ? _loads : _updates;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(
            parts.Stopping,
            followed.Ended.Token
        );
        await slots.EnterAsync(CancellationToken.None);
        try
        {
            foreach (var head in heads.Where(head => !parts.Owners.IsLocal(head.Partition)))
            {
                if (!await Replicas.FollowAsync(head, stop.Token))
                {
                    // The copy from the time when this node was the owner is about to be deleted.
                    return;
                }
            }

            parts.Health.Clear(ClusterWork.Follow, SubjectOf(shard));
            followed.Failures = 0;
            if (++followed.Rounds == Followed.RoundsMin)
            {
                LeaseLog.Following(parts.Logger, string.Join(", ", heads.Select(h => h.Partition)));
            }

            if (followed.Rounds <= Followed.RoundsMin)
            {
                changed();
            }
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            if (!stop.IsCancellationRequested)
            {
                await FailAsync(shard, followed, failure);
            }
        }
        finally
        {
            slots.Exit();
        }
    }

    private async Task FailAsync(int shard, Followed followed, Exception failure)
    {
        followed.Rounds = 0;
        Report(SubjectOf(shard), failure);
        if (++followed.Failures >= AttemptsMax)
        {
            var delay = RetryDelay * (followed.Failures - AttemptsMax + 1);
            followed.RetryAt = Now + (delay < MaxRetryDelay ? delay : MaxRetryDelay);
            LeaseLog.FollowFailed(parts.Logger, shard, failure.Message);
            changed();

            // The log must not grow while this node pauses.
            await TryUnfollowAsync(shard);
        }
    }

    private async Task EndAsync(int shard)
    {
        if (await TryUnfollowAsync(shard))
        {
            parts.Health.Clear(ClusterWork.Follow, SubjectOf(shard));
            lock (_gate)
            {
                _shards.Remove(shard);
                _findFailures = 0;
                parts.Health.Clear(ClusterWork.Follow, AllShards);
            }
        }
    }

    private async Task<bool> TryUnfollowAsync(int shard)
    {
        try
        {
            foreach (var id in Replicas.Ids.Where(id => PartitionOwners.ShardOf(id) == shard))
            {
                await Replicas.UnfollowAsync(id, parts.Stopping);
            }

            return true;
        }
        catch (Exception failure) when (failure is StorageException or OperationCanceledException)
        {
            Report(SubjectOf(shard), failure);
            return false;
        }
    }

    private void Report(string subject, Exception failure)
    {
        if (!parts.Stopping.IsCancellationRequested)
        {
            parts.Health.Fail(ClusterWork.Follow, subject, failure.Message);
        }
    }

    [SuppressMessage(
        "Design",
        "CA1001:Types that own disposable fields should be disposable",
        Justification = "A CancellationTokenSource without a timer or linked tokens needs no disposal."
    )]
    private sealed class Followed
    {
        /// <summary>The first round loads the shard. The second reads what was written meanwhile.</summary>
        public const int RoundsMin = 2;

        public Gate Mutex { get; } = new(concurrency: 1, queueMax: 0);

        public CancellationTokenSource Ended { get; } = new();

        public bool IsOffered { get; set; }

        public TimeSpan WantedAt { get; set; }

        public TimeSpan RetryAt { get; set; }

        /// <summary>Successful updates in a row.</summary>
        public long Rounds { get; set; }

        /// <summary>Failed updates in a row.</summary>
        public int Failures { get; set; }

        public bool IsPrepared =>
            !Ended.IsCancellationRequested && (Rounds >= RoundsMin || Failures >= AttemptsMax);

        public bool IsDue(TimeSpan now) =>
            IsOffered && Mutex.Active == 0 && now >= RetryAt && !Ended.IsCancellationRequested;
    }
}
