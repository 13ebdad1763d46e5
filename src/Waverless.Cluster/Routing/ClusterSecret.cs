using System.Buffers;
using System.Security.Cryptography;
using Waverless.Cluster.Deployment;
using Waverless.Kv;

namespace Waverless.Cluster.Routing;

/// <summary>
/// The secret that all nodes of a cluster share. A node uses the secret to verify tokens that
/// another node has issued. The first node that needs the secret creates it in the metadata.
/// </summary>
/// <param name="time">The clock of the node.</param>
/// <param name="restore">
/// Identifies the last restore of the cluster's database, which invalidates earlier tokens. 0 if
/// there was none.
/// </param>
internal sealed class ClusterSecret(TimeProvider time, long restore = 0)
{
    private const int Bytes = 32;

    private readonly KvKey _key = restore == 0 ? "secret/tokens" : $"secret/tokens/{restore:x}";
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
            commit.RequireAbsent(_key.Span);
            commit.Put(_key.Span, RandomNumberGenerator.GetBytes(Bytes));
            commit.Stamp(default, time.GetUtcNow().ToUnixTimeMilliseconds(), catalogVersion: 0);
            await engine.CommitAsync(CatalogKeys.Partition, commit, ct);
            return _cached = await ReadAsync(engine, ct);
        }
        catch (StorageException)
        {
            return null;
        }
    }

    private async ValueTask<ReadOnlyMemory<byte>?> ReadAsync(
        IStorageEngine engine,
        CancellationToken ct
    )
    {
        var into = new ArrayBufferWriter<byte>(Bytes);
        var read = await engine.GetAsync(CatalogKeys.Partition, _key, default, into, ct);
        return read.Found ? into.WrittenMemory : default(ReadOnlyMemory<byte>?);
    }
}
