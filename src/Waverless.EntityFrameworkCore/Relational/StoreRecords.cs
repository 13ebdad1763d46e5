using System.Buffers;
using System.Buffers.Binary;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.EntityFrameworkCore.Relational;

/// <summary>The system records that tie the store to the user's tables. Thread-safe.</summary>
/// <remarks>Each value is a list of 64-bit numbers.</remarks>
internal sealed class StoreRecords(OutboxContext context, IServiceProvider services)
{
    public const string Prefix = "sql/";

    /// <summary>In partition 0, the random identity that the app's rows in both tables have.</summary>
    public const string Store = Prefix + "store";

    /// <summary>In partition 0, the tokens of delivered rows that can still exist.</summary>
    public const string Delivered = Prefix + "delivered";

    /// <summary>In partition 0, a random identity for each function that has written rows.</summary>
    public const string Function = Prefix + "function/";

    /// <summary>In a run's partition, the token of each receipt that is no longer needed.</summary>
    public const string Settled = Prefix + "settled/";

    /// <summary>In the metadata, the identity and the counter for <see cref="StoreRegistry"/>.</summary>
    public const string Registration = Prefix + "registration";

    private const long OwnStore = 1;

    // The node is created with the outbox.
    public Node Node => field ??= services.GetRequiredService<Node>();

    public static long NewId() => Random.Shared.NextInt64(1, long.MaxValue);

    public static void Put(Commit commit, KvKey key, params ReadOnlySpan<long> numbers)
    {
        var value = new byte[numbers.Length * sizeof(long)];
        for (var index = 0; index < numbers.Length; index++)
        {
            BinaryPrimitives.WriteInt64BigEndian(
                value.AsSpan(index * sizeof(long)),
                numbers[index]
            );
        }

        commit.Put(key.Span, value, KeyArea.System);
    }

    /// <summary>Requires that a record has not changed since <see cref="ReadAsync"/>.</summary>
    public static void Require(Commit commit, KvKey key, ulong revision)
    {
        if (revision == 0)
        {
            commit.RequireAbsent(key.Span, KeyArea.System);
        }
        else
        {
            commit.RequireRevision(key.Span, revision, KeyArea.System);
        }
    }

    public static long[] Decode(ReadOnlyMemory<byte> value) =>
        [
            .. Enumerable
                .Range(0, value.Length / sizeof(long))
                .Select(index =>
                    BinaryPrimitives.ReadInt64BigEndian(value.Span[(index * sizeof(long))..])
                ),
        ];

    /// <summary>Returns the only partition that all layouts of an app have.</summary>
    public PartitionId FirstOf(string app) =>
        Node.Commits.Catalog.Apps.GetValueOrDefault(app)?.Partitions.IdOf(0) ?? new(app, 0);

    /// <summary>Waits a limited time until the deployed apps have their partitions.</summary>
    public ValueTask WaitForAppsAsync(CancellationToken ct) =>
        Node.Commits.OpenAsync(Node.Readiness, app: null, ct);

    /// <summary>Returns no numbers and the revision 0 for an absent record.</summary>
    public async ValueTask<(long[] Numbers, ulong Revision)> ReadAsync(
        PartitionId home,
        KvKey key,
        CancellationToken ct
    )
    {
        var value = new ArrayBufferWriter<byte>();
        var read = await Node.Commits.Engine.GetAsync(home, key, ReadOptions.System, value, ct);
        return read.Found ? (Decode(value.WrittenMemory), read.Number) : ([], 0);
    }

    /// <summary>Returns null if the app has no such identity yet.</summary>
    public async ValueTask<long?> FindIdAsync(string app, KvKey key, CancellationToken ct)
    {
        if (await ReadAsync(FirstOf(app), key, ct) is ([var id], _))
        {
            return id;
        }

        // A database has only one store in its tables. With SQLite, a sender could not commit an identity.
        return context.HasStorage && key == Store ? OwnStore : null;
    }

    /// <summary>Returns the identity for new rows of the outbox.</summary>
    /// <remarks>
    /// With SQLite, the sender has the write lock, so it must not wait for a partition that needs a claim.
    /// </remarks>
    public ValueTask<long> GetSendingIdAsync(string app, CancellationToken ct) =>
        context.HasStorage ? new(OwnStore) : EnsureIdAsync(app, Store, ct);

    /// <summary>Returns whether a row is of this store. An attached folder keeps its identity.</summary>
    public bool IsOwn(RowHead row, long? id) =>
        row.Store == id || (context.HasStorage && row.Store == OwnStore);

    /// <summary>Returns false if the tables cannot have rows of this store.</summary>
    public ValueTask<bool> HasSentAsync(CancellationToken ct) =>
        Node
            .Commits.Catalog.Apps.Keys.ToAsyncEnumerable()
            .AnyAsync(async (app, _) => await FindIdAsync(app, Store, ct) is not null, ct);

    public async ValueTask<long> EnsureIdAsync(string app, KvKey key, CancellationToken ct)
    {
        long? id;
        while ((id = await FindIdAsync(app, key, ct)) is null)
        {
            var commit = new Commit();
            commit.RequireAbsent(key.Span, KeyArea.System);
            Put(commit, key, NewId());
            await CommitAsync(FirstOf(app), commit, ct);
        }

        return id.Value;
    }

    /// <summary>Returns false if a condition fails. Throws for other failures.</summary>
    public async ValueTask<bool> CommitAsync(PartitionId home, Commit commit, CancellationToken ct)
    {
        var result = await Node.Commits.CommitQuietlyAsync(home, commit, ct);
        return result.Status is CommitStatus.Rejected or CommitStatus.Unknown
            ? throw new KvWriteException(result)
            : result.IsCommitted;
    }
}
