using System.Text;
using Waverless.Concurrency;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Outputs;

/// <summary>Lists the work whose output or final status this node has stored. Thread-safe.</summary>
/// <remarks>Lists nothing until a node has a reader. Work is named by a hash of its id.</remarks>
internal sealed class OutputChanges(IStorageEngine engine, BackgroundTasks tasks) : ICommitObserver
{
    /// <summary>Stands for all work, if changes may have been missed.</summary>
    public const int Any = 0;

    private const int KeptMax = 4096;

    private readonly Lock _lock = new();
    private int[]? _kept;
    private TaskCompletionSource? _next;
    private long _count;

    public static int TopicOf(string id) => TopicOf(Encoding.UTF8.GetBytes(id));

    public void OnCommitted(PartitionId partition, ulong revision, Commit commit)
    {
        if (Volatile.Read(ref _kept) is null || !commit.HasDeadlines)
        {
            return;
        }

        for (var reader = commit.Read(); reader.TryRead(out var operation); )
        {
            if (
                operation is { Area: KeyArea.System, Tag: CommitTag.Put or CommitTag.PutFor }
                && IdIn(operation.Key) is { IsEmpty: false } id
            )
            {
                AddWhenDurable(partition, revision, TopicOf(id));
            }
        }
    }

    /// <summary>Returns the changes after a count, or none after a timeout. -1 begins a list.</summary>
    public async Task<(long Count, int[] Topics)> WaitAsync(
        long after,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        if (_kept is null && Interlocked.CompareExchange(ref _kept, new int[KeptMax], null) is null)
        {
            // Commits that were announced before now may become readable only later.
            foreach (var partition in engine.Partitions)
            {
                AddWhenDurable(partition, 0, Any);
            }
        }

        Task next;
        lock (_lock)
        {
            next =
                after == _count
                    ? (_next ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task
                    : Task.CompletedTask;
        }

        await next.EndsWithinAsync(timeout, tasks.Delays, ct);
        lock (_lock)
        {
            return after < 0 || _count - after is < 0 or > KeptMax
                ? (_count, [Any])
                : (
                    _count,
                    [
                        .. Enumerable
                            .Range(0, (int)(_count - after))
                            .Select(index => _kept[(after + index) % KeptMax])
                            .Distinct(),
                    ]
                );
        }
    }

    // Nodes compare topics, so the hash must be the same in each process.
    private static int TopicOf(ReadOnlySpan<byte> id)
    {
        var hash = 17;
        foreach (var one in id)
        {
            hash = unchecked((hash * 257) + one);
        }

        return hash;
    }

    private static ReadOnlySpan<byte> IdIn(ReadOnlySpan<byte> key)
    {
        var index =
            key.StartsWith(JobRecords.Prefix) ? 1
            : HasPrefix(key, WorkflowKeys.StatusPrefix) ? 2
            : HasPrefix(key, OutputAddress.LeasePrefix) ? 3
            : -1;
        for (var parts = key.Split((byte)'/'); index >= 0 && parts.MoveNext(); index--)
        {
            if (index == 0)
            {
                return key[parts.Current];
            }
        }

        return default;
    }

    private static bool HasPrefix(ReadOnlySpan<byte> key, string prefix) =>
        key.Length > prefix.Length && Ascii.Equals(key[..prefix.Length], prefix);

    private void AddWhenDurable(PartitionId partition, ulong revision, int topic) =>
        tasks.Start(async () =>
        {
            try
            {
                if (engine is IEarlyEvents { AnnouncesEarly: true } early)
                {
                    await early.ConfirmAsync(partition, revision, CancellationToken.None);
                }
            }
            catch (StorageException)
            {
                // The next owner may have the commit, so the readers must still read.
            }

            lock (_lock)
            {
                _kept![_count++ % KeptMax] = topic;
                _next?.SetResult();
                _next = null;
            }
        });
}
