using System.Buffers;
using System.Security.Cryptography;
using Waverless.Cluster.Deployment;
using Waverless.Kv;

namespace Waverless.Cluster.Routing;

/// <summary>
/// The secret that all nodes of a cluster share. A node uses the secret to verify tokens that
/// another node has issued. The first node that needs the secret creates it in the metadata.
/// </summary>
internal sealed class ClusterSecret(TimeProvider time)
{
    private static readonly KvKey Key = "secret/tokens";
    private const int Bytes = 32;

    private ReadOnlyMemory<byte>? _cached;

    /// <summary>
    /// Returns the secret. Returns null if the metadata is unavailable and this node has not read
    /// the secret before.
    /// </summary>
    /// <param name="engine">The store of the whole cluster, which contains the metadata.</param>
    /// <param name="ct">Cancels the read.</param>
    public ValueTask<ReadOnlyMemory<byte>?> GetAsync(IStorageEngine engine, CancellationToken ct) =>
        _cached is { } known ? new(known) : GetOrCreateAsync(engine, ct);

    private async ValueTask<ReadOnlyMemory<byte>?> GetOrCreateAsync(
        IStorageEngine engine,
        CancellationToken ct
    )
    {
        try
        {
            if (await ReadAsync(engine, ct) is { } there)
            {
                return _cached = there;
            }

            // If several nodes create a secret at once, the first commit wins.
            var commit = new Commit();
            commit.RequireAbsent(Key.Span);
            commit.Put(Key.Span, RandomNumberGenerator.GetBytes(Bytes));
            commit.Stamp(default, time.GetUtcNow().ToUnixTimeMilliseconds(), catalogVersion: 0);
            await engine.CommitAsync(CatalogKeys.Partition, commit, ct);
            return _cached = await ReadAsync(engine, ct);
        }
        catch (StorageException)
        {
            return null;
        }
    }

    private static async ValueTask<ReadOnlyMemory<byte>?> ReadAsync(
        IStorageEngine engine,
        CancellationToken ct
    )
    {
        var into = new ArrayBufferWriter<byte>(Bytes);
        var read = await engine.GetAsync(CatalogKeys.Partition, Key, default, into, ct);
        return read.Found ? into.WrittenMemory : default(ReadOnlyMemory<byte>?);
    }
}
