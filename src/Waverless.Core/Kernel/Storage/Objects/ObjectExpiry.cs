using Waverless.Concurrency;

namespace Waverless.Kv;

/// <summary>
/// Asks this node's partitions to delete the objects that have been unused in the bucket for long enough.
/// </summary>
/// <remarks>The request fails if the host lacks the partition's bucket, which then shows in health.</remarks>
internal sealed class ObjectExpiry : IDisposable
{
    private static readonly WorkKind Work = new(
        "object_expiry",
        "Checking the bucket of",
        "Large blobs may be unreadable, and unused objects stay."
    );

    /// <summary>Time between two requests to a partition.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromHours(1);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(30);

    private readonly IStorageEngine _engine;
    private readonly IObjectEngine _objects;
    private readonly SystemCommits _commits;
    private readonly BackgroundTasks _tasks;
    private readonly Func<PartitionId, bool> _isLocal;
    private readonly Lock _lock = new();
    private readonly HashSet<PartitionId> _running = [];
    private readonly ITimer? _timer;

    public ObjectExpiry(
        IStorageEngine engine,
        IObjectEngine objects,
        SystemCommits commits,
        BackgroundTasks tasks,
        Func<PartitionId, bool> isLocal,
        bool hasBucket
    )
    {
        _engine = engine;
        _objects = objects;
        _commits = commits;
        _tasks = tasks;
        _isLocal = isLocal;
        _timer = hasBucket ? tasks.CreateTimer(() => tasks.Start(CheckAllAsync)) : null;
    }

    /// <summary>Checks all partitions now, and then after each <see cref="Interval"/>.</summary>
    public void Start()
    {
        CheckAll();
        _timer?.Change(Interval, Interval);
    }

    /// <summary>Checks a partition in the background, if it has written to a bucket.</summary>
    public void Check(PartitionId partition)
    {
        if (!_objects.UsesBucket(partition))
        {
            return;
        }

        lock (_lock)
        {
            if (!_running.Add(partition))
            {
                return;
            }
        }

        _tasks.Start(() => RunAsync(partition with { Epoch = 0 }));
    }

    public void Dispose() => _timer?.Dispose();

    private Task CheckAllAsync()
    {
        CheckAll();
        return Task.CompletedTask;
    }

    private void CheckAll()
    {
        var partitions = _engine
            .Partitions.OrderBy(id => id.App, StringComparer.Ordinal)
            .ThenBy(id => id.Number);
        foreach (var partition in partitions)
        {
            Check(partition);
        }
    }

    private async Task RunAsync(PartitionId partition)
    {
        var loop = new BackgroundLoop(_tasks, RetryDelay, Work, partition)
        {
            While = () => _isLocal(partition),
        };
        try
        {
            await loop.RunAsync(async () =>
            {
                var request = new Erasure(ErasureStep.OldObjects).ToCommit();
                var result = await _commits.CommitAsync(partition, request, CancellationToken.None);
                return result.IsCommitted
                    ? Round.Done
                    : Round.Failed(result.Reason ?? $"{result.Status}");
            });
        }
        finally
        {
            lock (_lock)
            {
                _running.Remove(partition);
            }
        }
    }
}
