using System.Buffers;
using System.Globalization;
using System.Text;
using Google.Protobuf;
using Waverless.Cluster;
using Waverless.Cluster.Messages.Wire;
using Waverless.Diagnostics;
using Waverless.Kv;
using Waverless.Transport.Joining;

namespace Waverless.Hosting.Joining;

/// <summary>
/// Stores join tokens in the cluster's metadata, so that they survive restarts and can be used only
/// once in the whole cluster. Only the hash of a token's secret is stored.
/// </summary>
internal sealed class MetadataTokens(IKvStore metadata, TimeProvider time) : IJoinTokenStore
{
    /// <summary>Maximum number of stored tokens. At this limit, no new tokens are issued.</summary>
    public const int TokensMax = 1000;

    /// <summary>Time for which the record of an expired token is kept.</summary>
    private static readonly TimeSpan ExpiredRetention = TimeSpan.FromDays(1);

    public async ValueTask<bool> TryAddAsync(JoinTokenRecord token, CancellationToken ct)
    {
        if (await DeleteExpiredAsync(ct) >= TokensMax)
        {
            return false;
        }

        var key = TokenKeys.Of(token.Id);
        var batch = new KvBatch().RequireAbsent(key).Set(key, Encode(token));
        return CheckCommitted(await metadata.CommitAsync(batch, ct));
    }

    public async ValueTask<JoinTokenRecord?> FindAsync(string id, CancellationToken ct) =>
        id.Length is > 0 and < 64 && id.All(char.IsAsciiHexDigitLower)
            ? (await ReadAsync(id, ct))?.Token
            : null;

    public async ValueTask<bool> TryTakeAsync(string id, string user, CancellationToken ct)
    {
        if (await ReadAsync(id, ct) is not { } found)
        {
            return false;
        }

        if (found.Token.UsedBy is { } other)
        {
            return other == user;
        }

        var key = TokenKeys.Of(id);
        var used = Encode(found.Token with { UsedBy = user });
        var batch = new KvBatch().RequireRevision(key, found.Number).Set(key, used);
        var isTaken = CheckCommitted(await metadata.CommitAsync(batch, ct));
        Failpoints.Hit(Failpoint.JoinTokenTaken);
        return isTaken;
    }

    /// <summary>Returns whether there is an unexpired token, used or not.</summary>
    /// <exception cref="StorageException">The metadata is unavailable.</exception>
    public async Task<bool> AnyAsync(CancellationToken ct) =>
        (await ListAsync(ct)).Exists(token => token.ExpiresAt > time.GetUtcNow());

    /// <summary>Reserves an id that no node has used before.</summary>
    /// <param name="least">Lowest id to use: one above all ids of known nodes.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="StorageException">The metadata is unavailable.</exception>
    public async Task<NodeId> NextNodeAsync(uint least, CancellationToken ct)
    {
        var key = TokenKeys.LastNode;
        while (true)
        {
            var into = new ArrayBufferWriter<byte>();
            var read = await metadata.GetAsync(key, into, ct);
            var last = read.Found
                ? uint.Parse(
                    Encoding.UTF8.GetString(into.WrittenSpan),
                    CultureInfo.InvariantCulture
                )
                : 0;
            var next = Math.Max(last + 1, least);
            var batch = read.Found
                ? new KvBatch().RequireRevision(key, read.Number)
                : new KvBatch().RequireAbsent(key);
            batch.Set(key, Encoding.UTF8.GetBytes($"{next}"));
            if (CheckCommitted(await metadata.CommitAsync(batch, ct)))
            {
                return new NodeId(next);
            }
        }
    }

    /// <summary>
    /// Deletes the records of tokens that expired long ago. Returns the number of remaining
    /// records.
    /// </summary>
    private async Task<int> DeleteExpiredAsync(CancellationToken ct)
    {
        var tokens = await ListAsync(ct);
        var old = tokens.FindAll(token => token.ExpiresAt + ExpiredRetention < time.GetUtcNow());
        if (old.Count > 0)
        {
            var batch = new KvBatch();
            old.ForEach(token => batch.Delete(TokenKeys.Of(token.Id)));
            CheckCommitted(await metadata.CommitAsync(batch, ct));
        }

        return tokens.Count - old.Count;
    }

    private async Task<List<JoinTokenRecord>> ListAsync(CancellationToken ct)
    {
        var tokens = new List<JoinTokenRecord>();
        var range = KvRange.Prefix(TokenKeys.Prefix);
        while (true)
        {
            var page = await metadata.ScanAsync(range, 0, ct);
            foreach (var entry in page.Entries)
            {
                var id = entry.Key.ToString()[TokenKeys.Prefix.Length..];
                if (Decode(id, entry.Value.Span) is { } token)
                {
                    tokens.Add(token);
                }
            }

            if (page.Next is not { } next)
            {
                return tokens;
            }

            range = range with { From = next };
        }
    }

    private async Task<(JoinTokenRecord Token, ulong Number)?> ReadAsync(
        string id,
        CancellationToken ct
    )
    {
        var into = new ArrayBufferWriter<byte>();
        var read = await metadata.GetAsync(TokenKeys.Of(id), into, ct);
        return read.Found && Decode(id, into.WrittenSpan) is { } token
            ? (token, read.Number)
            : null;
    }

    private static byte[] Encode(JoinTokenRecord token) =>
        new JoinTokenEntry
        {
            Node = token.Node.Value,
            Key = ByteString.CopyFrom(token.Key.Span),
            ExpiresMs = token.ExpiresAt.ToUnixTimeMilliseconds(),
            Used = token.UsedBy is not null,
            UsedBy = token.UsedBy ?? "",
        }.ToByteArray();

    private static JoinTokenRecord? Decode(string id, ReadOnlySpan<byte> bytes)
    {
        try
        {
            var entry = JoinTokenEntry.Parser.ParseFrom(bytes);
            return new JoinTokenRecord(
                id,
                new NodeId(entry.Node),
                entry.Key.ToByteArray(),
                DateTimeOffset.FromUnixTimeMilliseconds(entry.ExpiresMs)
            )
            {
                UsedBy = entry.Used ? entry.UsedBy : null,
            };
        }
        catch (Exception e)
            when (e is InvalidProtocolBufferException or ArgumentOutOfRangeException)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns true if the batch was committed, and false if one of its conditions failed.
    /// </summary>
    private static bool CheckCommitted(in CommitResult result) =>
        result.IsCommitted
        || (
            result.Status == CommitStatus.ConditionFailed
                ? false
                : throw new StorageException(
                    StorageError.Unavailable,
                    result.Reason ?? "The cluster's metadata is unavailable."
                )
        );
}

/// <summary>Keys in the cluster's metadata that hold the state of joins.</summary>
internal static class TokenKeys
{
    public const string Prefix = "token/";

    /// <summary>Key of the highest id that has been given to a joining node.</summary>
    public static KvKey LastNode => "join/last";

    public static KvKey Of(string id) => Prefix + id;
}
