using System.Buffers;
using Google.Protobuf;
using Waverless.Cluster.Deployment;
using Waverless.Cluster.Messages.Wire;
using Waverless.Concurrency;
using Waverless.History;
using Waverless.Kv;

namespace Waverless.Cluster.Views;

/// <summary>Applies erasures to the history of a node that was absent at the time. Thread-safe.</summary>
/// <remarks>
/// The metadata has one record per app, without the keys. A node that has missed an erasure therefore removes
/// the details of all earlier invocations of the apps that could use the key.
/// </remarks>
internal sealed class MissedErasures(
    IKvStore metadata,
    InvocationHistory? history,
    NodeId self,
    BackgroundTasks tasks,
    CancellationToken stopping
)
{
    private const string Prefix = "erasures/";
    private const string Subject = "missed erasures";

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    private readonly Gate _writing = new(concurrency: 1, queueMax: int.MaxValue);
    private readonly Dictionary<string, long> _applied = [];
    private readonly TaskCompletionSource _caughtUp = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private int _changes;

    /// <summary>Completes when the records have been applied, or with <see cref="SkipCatchUp"/>.</summary>
    public Task CaughtUp => history is null ? Task.CompletedTask : _caughtUp.Task;

    public void SkipCatchUp() => _caughtUp.TrySetResult();

    /// <summary>Stores that only the given nodes have erased a key of an app.</summary>
    /// <exception cref="StorageException">The metadata is unavailable.</exception>
    public async Task RecordAsync(string app, string[] users, NodeId[] nodes, CancellationToken ct)
    {
        await _writing.EnterAsync(ct);
        try
        {
            CommitResult result;
            do
            {
                result = await TryRecordAsync(Prefix + app, users, nodes, ct);
            } while (result.Status == CommitStatus.ConditionFailed);

            if (!result.IsCommitted)
            {
                throw new StorageException(
                    StorageError.Unavailable,
                    $"The erasure was not recorded for absent nodes: {result.Reason}"
                );
            }
        }
        finally
        {
            _writing.Exit();
        }
    }

    /// <summary>Applies changed records in the background.</summary>
    /// <param name="key">The changed key of the metadata. Null if any key may have changed.</param>
    public void OnChanged(string? key)
    {
        if (
            history is not null
            && key?.StartsWith(Prefix, StringComparison.Ordinal) != false
            && Interlocked.Increment(ref _changes) == 1
        )
        {
            tasks.Start(FollowAsync);
        }
    }

    private static long MissedBy(NodeId node, ErasureRecord record) =>
        record.Missed.TryGetValue(node.Value, out var micros) ? micros : record.Latest;

    private async Task<CommitResult> TryRecordAsync(
        KvKey key,
        string[] users,
        NodeId[] nodes,
        CancellationToken ct
    )
    {
        var into = new ArrayBufferWriter<byte>();
        var read = await metadata.GetAsync(key, into, ct);
        var before = ErasureRecord.Parser.ParseFrom(into.WrittenSpan);
        var after = new ErasureRecord
        {
            Latest = Math.Max(
                before.Latest + 1,
                (tasks.NowMs + 1) * TimeSpan.MicrosecondsPerMillisecond
            ),
            Missed = { nodes.ToDictionary(node => node.Value, node => MissedBy(node, before)) },
            Users = { before.Users.Union(users) },
        };
        var batch = new KvBatch();
        _ = read.Found ? batch.RequireRevision(key, read.Number) : batch.RequireAbsent(key);
        return await metadata.CommitAsync(batch.Set(key, after.ToByteArray()), ct);
    }

    private async Task FollowAsync()
    {
        for (var seen = 1; seen > 0 && !tasks.IsStopping; )
        {
            try
            {
                await ApplyAsync();
                tasks.Health.Clear(WorkKind.Metadata, Subject);
                _caughtUp.TrySetResult();
                seen = Interlocked.Add(ref _changes, -seen);
            }
            catch (Exception failure)
                when (failure is StorageException or IOException or UnauthorizedAccessException)
            {
                tasks.Health.Fail(WorkKind.Metadata, Subject, failure.Message);
                await tasks.DelayAsync(RetryDelay);
            }
        }
    }

    private async Task ApplyAsync()
    {
        await foreach (var entry in new CatalogStore(metadata).ScanAsync(Prefix, stopping))
        {
            var record = ErasureRecord.Parser.ParseFrom(entry.Value.Span);
            var (key, missed) = (entry.Key.ToString(), MissedBy(self, record));
            if (missed > _applied.GetValueOrDefault(key))
            {
                await history!.EraseAsync(record.Users, head => head.StartedMicros < missed);
                _applied[key] = missed;
            }
        }
    }
}
