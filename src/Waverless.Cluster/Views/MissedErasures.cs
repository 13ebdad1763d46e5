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
) : MetadataFollower(metadata, Prefix, tasks, stopping)
{
    private const string Prefix = "erasures/";

    /// <summary>Replaces the app in the record of a tenant. The hash of the tenant follows.</summary>
    private const string OfTenant = "~";

    private readonly Gate _writing = new(concurrency: 1, queueMax: int.MaxValue);
    private readonly Dictionary<string, long> _applied = [];

    /// <summary>Stores that only the given nodes have erased a key of an app.</summary>
    /// <exception cref="StorageException">The metadata is unavailable.</exception>
    public Task RecordAsync(string app, string[] users, NodeId[] nodes, CancellationToken ct) =>
        RecordAsync(app, users, nodes, lifetime: null, ct);

    /// <summary>Stores that only the given nodes have erased the tenant with a hash.</summary>
    public Task RecordTenantAsync(
        byte[] hash,
        NodeId[] nodes,
        TimeSpan lifetime,
        CancellationToken ct
    ) => RecordAsync(OfTenant + Convert.ToHexString(hash), [], nodes, lifetime, ct);

    private async Task RecordAsync(
        string app,
        string[] users,
        NodeId[] nodes,
        TimeSpan? lifetime,
        CancellationToken ct
    )
    {
        await _writing.EnterAsync(ct);
        try
        {
            CommitResult result;
            do
            {
                result = await TryRecordAsync(Prefix + app, users, nodes, lifetime, ct);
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

    private static long MissedBy(NodeId node, ErasureRecord record) =>
        record.Missed.TryGetValue(node.Value, out var micros) ? micros : record.Latest;

    private async Task<CommitResult> TryRecordAsync(
        KvKey key,
        string[] users,
        NodeId[] nodes,
        TimeSpan? lifetime,
        CancellationToken ct
    )
    {
        var into = new ArrayBufferWriter<byte>();
        var read = await Metadata.GetAsync(key, into, ct);
        var before = ErasureRecord.Parser.ParseFrom(into.WrittenSpan);
        var after = new ErasureRecord
        {
            Latest = Math.Max(
                before.Latest + 1,
                (Tasks.NowMs + 1) * TimeSpan.MicrosecondsPerMillisecond
            ),
            Missed = { nodes.ToDictionary(node => node.Value, node => MissedBy(node, before)) },
            Users = { before.Users.Union(users) },
        };
        var batch = new KvBatch();
        _ = read.Found ? batch.RequireRevision(key, read.Number) : batch.RequireAbsent(key);
        return await Metadata.CommitAsync(
            lifetime is { } span
                ? batch.Set(key, after.ToByteArray(), span)
                : batch.Set(key, after.ToByteArray()),
            ct
        );
    }

    protected override async Task ApplyAsync(KvEntry entry)
    {
        var record = ErasureRecord.Parser.ParseFrom(entry.Value.Span);
        var (key, missed) = (entry.Key.ToString(), MissedBy(self, record));
        if (history is not null && missed > _applied.GetValueOrDefault(key))
        {
            await (
                key.Split(OfTenant) is [Prefix, var hash]
                    ? history.EraseTenantAsync(Convert.FromHexString(hash), missed)
                    : history.EraseAsync(record.Users, head => head.StartedMicros < missed)
            );
            _applied[key] = missed;
        }
    }
}
