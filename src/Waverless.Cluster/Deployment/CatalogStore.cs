using System.Buffers;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Google.Protobuf;
using Waverless.Cluster.Messages.Wire;
using Waverless.Kv;

namespace Waverless.Cluster.Deployment;

/// <summary>Reads and writes the deployments in the cluster's metadata.</summary>
internal sealed class CatalogStore(IKvStore store)
{
    /// <summary>
    /// Size in bytes of the pieces in which a package is stored. This size is well below the limits
    /// for a value and for a message.
    /// </summary>
    private const int PieceBytes = 512 * 1024;

    public IKvStore Store => store;

    /// <summary>
    /// Returns an app's record and the record's revision number. Null if the app has no record.
    /// </summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task<(AppRecord Record, ulong Number)?> FindAsync(string app, CancellationToken ct)
    {
        var into = new ArrayBufferWriter<byte>();
        var read = await store.GetAsync(CatalogKeys.AppOf(app), into, ct);
        return !read.Found ? null
            : Parse(into.WrittenMemory) is { } record ? (record, read.Number)
            : throw new StorageException(StorageError.Corrupted, DescribeDamaged(app));
    }

    /// <summary>Returns the records of all apps, and collects the apps with damaged records.</summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task<List<AppRecord>> AllAsync(CancellationToken ct, ISet<string>? damaged = null)
    {
        var records = new List<AppRecord>();
        await foreach (var entry in ScanAsync(CatalogKeys.AppPrefix, ct))
        {
            if (Parse(entry.Value) is { } record)
            {
                records.Add(record);
            }
            else
            {
                damaged?.Add(entry.Key.ToString()[CatalogKeys.AppPrefix.Length..]);
            }
        }

        return records;
    }

    /// <summary>Returns all acknowledgements that have not expired.</summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async IAsyncEnumerable<(string Key, string Text)> AcksAsync(
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        await foreach (var entry in ScanAsync(CatalogKeys.AckPrefix, ct))
        {
            yield return (entry.Key.ToString(), Encoding.UTF8.GetString(entry.Value.Span));
        }
    }

    /// <summary>
    /// Replaces the record of an app. Returns false if another node has changed the record in the
    /// meantime.
    /// </summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task<bool> ReplaceAsync(AppRecord record, ulong? number, CancellationToken ct)
    {
        var batch = new KvBatch();
        KvKey key = CatalogKeys.AppOf(record.App);
        _ = number is { } known ? batch.RequireRevision(key, known) : batch.RequireAbsent(key);
        batch.Set(key, record.ToByteArray());
        var result = await store.CommitAsync(batch, ct);
        return result.IsCommitted
            || (
                result.Status == CommitStatus.ConditionFailed
                    ? false
                    : throw Unreachable(result.Reason)
            );
    }

    /// <summary>
    /// Changes the record of an app, and retries if another node changes the record at the same
    /// time.
    /// </summary>
    public async Task<AppRecord> ChangeAsync(
        string app,
        Action<AppRecord> change,
        CancellationToken ct
    )
    {
        while (true)
        {
            var found = await FindAsync(app, ct);
            var record = found?.Record ?? new AppRecord { App = app };
            change(record);
            if (await ReplaceAsync(record, found?.Number, ct))
            {
                return record;
            }
        }
    }

    /// <summary>Writes acknowledgements with the same text in one commit.</summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task AckAsync(IEnumerable<string> keys, string text, CancellationToken ct)
    {
        var value = Encoding.UTF8.GetBytes(text);
        var batch = new KvBatch();
        foreach (var key in keys)
        {
            batch.Set(key, value, DeployLimits.AckLifetime);
        }

        var result = await store.CommitAsync(batch, ct);
        if (!result.IsCommitted)
        {
            throw Unreachable(result.Reason);
        }
    }

    /// <summary>
    /// Writes a node's record to the cluster's metadata. Returns the revision of this write, from
    /// which the caller can watch the catalog for changes.
    /// </summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task<Revision> RegisterAsync(NodeRecord node, CancellationToken ct)
    {
        return await SetAsync(CatalogKeys.NodeOf(new NodeId(node.Node)), node.ToByteArray(), ct);
    }

    /// <summary>
    /// Stores a package in the cluster's metadata, where all nodes can read it. The package is
    /// written in pieces, and its length is written last. The deployment counts as unfinished until
    /// <see cref="FinishUploadAsync"/> is called.
    /// </summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task<Upload> StoreAsync(
        string hash,
        byte[] packed,
        DateTimeOffset now,
        CancellationToken ct
    )
    {
        var began = Text(now.ToUnixTimeMilliseconds());
        var marker = await SetAsync(CatalogKeys.UploadOf(hash), began, ct);
        foreach (var (key, value) in EntriesOf(hash, packed))
        {
            await SetAsync(key, value, ct);
        }

        return new Upload(hash, marker.Number);
    }

    /// <summary>Returns the keys and values that store a package, in the order of writing.</summary>
    public static IEnumerable<(string Key, ReadOnlyMemory<byte> Value)> EntriesOf(
        string hash,
        byte[] packed
    )
    {
        for (var at = 0; at < packed.Length; at += PieceBytes)
        {
            var piece = packed.AsMemory(at, Math.Min(PieceBytes, packed.Length - at));
            yield return (CatalogKeys.PieceOf(hash, at / PieceBytes), piece);
        }

        yield return (CatalogKeys.PackageOf(hash), Text(packed.Length));
    }

    /// <summary>
    /// Marks the deployment of a package as finished. Deletes the package if
    /// <paramref name="isKept"/> is false. Does nothing if the package has since been uploaded again.
    /// </summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task FinishUploadAsync(Upload upload, bool isKept, CancellationToken ct)
    {
        KvKey marker = CatalogKeys.UploadOf(upload.Hash);
        var batch = new KvBatch().RequireRevision(marker, upload.Number).Delete(marker);
        if (!isKept)
        {
            await AddDeletesAsync(batch, upload.Hash, ct);
        }

        await store.CommitAsync(batch, ct);
    }

    /// <summary>
    /// Returns the packages whose deployment started before a given time and is unfinished.
    /// </summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task<List<Upload>> ListUnfinishedAsync(DateTimeOffset before, CancellationToken ct)
    {
        var uploads = new List<Upload>();
        await foreach (var entry in ScanAsync(CatalogKeys.UploadPrefix, ct))
        {
            var text = entry.Value.Span;
            if (
                long.TryParse(text, CultureInfo.InvariantCulture, out var began)
                && began < before.ToUnixTimeMilliseconds()
            )
            {
                var hash = entry.Key.ToString()[CatalogKeys.UploadPrefix.Length..];
                uploads.Add(new Upload(hash, entry.Number));
            }
        }

        return uploads;
    }

    /// <summary>Returns the bytes of a package, or null if the package has been deleted.</summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public Task<byte[]?> FetchAsync(string hash, CancellationToken ct) =>
        FetchAsync(hash, int.MaxValue, ct);

    /// <summary>Returns the bytes of a package, or null if it is deleted or too large.</summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public Task<byte[]?> FetchAsync(string hash, int bytesMax, CancellationToken ct) =>
        FetchAsync(hash, bytesMax, (key, into) => store.GetAsync(key, into, ct));

    /// <summary>Reads a package with a function that reads the keys of the metadata.</summary>
    public static async Task<byte[]?> FetchAsync(
        string hash,
        int bytesMax,
        Func<KvKey, IBufferWriter<byte>, ValueTask<KvRead>> get
    )
    {
        var into = new ArrayBufferWriter<byte>();
        await get(CatalogKeys.PackageOf(hash), into);
        if (
            !int.TryParse(into.WrittenSpan, CultureInfo.InvariantCulture, out var length)
            || length > bytesMax
        )
        {
            return null;
        }

        var bytes = new ArrayBufferWriter<byte>(Math.Max(1, length));
        for (var piece = 0; bytes.WrittenCount < length; piece++)
        {
            var read = await get(CatalogKeys.PieceOf(hash, piece), bytes);
            if (!read.Found)
            {
                return null;
            }
        }

        return bytes.WrittenSpan.ToArray();
    }

    /// <summary>Deletes a package, unless it is being uploaded again.</summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task DeleteAsync(string hash, CancellationToken ct)
    {
        var batch = new KvBatch().RequireAbsent((KvKey)CatalogKeys.UploadOf(hash));
        await AddDeletesAsync(batch, hash, ct);
        await store.CommitAsync(batch, ct);
    }

    /// <summary>Deletes the packages of an app, unless its record has changed.</summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task DeleteVersionsAsync(AppRecord record, ulong number, CancellationToken ct)
    {
        foreach (var version in record.Versions)
        {
            var batch = new KvBatch()
                .RequireRevision((KvKey)CatalogKeys.AppOf(record.App), number)
                .RequireAbsent((KvKey)CatalogKeys.UploadOf(version.Hash));
            var pieces = await AddDeletesAsync(batch, version.Hash, ct);

            // Only the last piece can be small enough for the change log.
            KvKey last = CatalogKeys.PieceOf(version.Hash, Math.Max(0, pieces - 1));
            batch.Commit.EraseHistory(last.Span, 0, number);
            if (
                await store.CommitAsync(batch, ct) is
                { IsCommitted: false, Status: not CommitStatus.ConditionFailed } failed
            )
            {
                throw Unreachable(failed.Reason);
            }
        }

        var purge = new KvBatch();
        purge.Commit.Append(Erasure.Purge.ToCommit());
        if (await store.CommitAsync(purge, ct) is { IsCommitted: false } refused)
        {
            throw Unreachable(refused.Reason);
        }
    }

    /// <summary>Adds the deletion of a package, and returns its number of pieces.</summary>
    private async Task<int> AddDeletesAsync(KvBatch batch, string hash, CancellationToken ct)
    {
        batch.Delete((KvKey)CatalogKeys.PackageOf(hash));
        var into = new ArrayBufferWriter<byte>(PieceBytes);
        for (var piece = 0; ; piece++)
        {
            // Delete pieces until one is missing. The number of pieces may be unknown, because an
            // interrupted upload does not store the package's length.
            KvKey key = CatalogKeys.PieceOf(hash, piece);
            into.ResetWrittenCount();
            if (!(await store.GetAsync(key, into, ct)).Found)
            {
                return piece;
            }

            batch.Delete(key);
        }
    }

    private static byte[] Text(long number) =>
        Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    public async IAsyncEnumerable<KvEntry> ScanAsync(
        string prefix,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var range = KvRange.Prefix(prefix).InPages();
        while (true)
        {
            var page = await store.ScanAsync(range, 0, ct);
            foreach (var entry in page.Entries)
            {
                yield return entry;
            }

            if (page.Next is not { } next)
            {
                yield break;
            }

            range = range.ContinueAt(next);
        }
    }

    private async Task<Revision> SetAsync(
        string key,
        ReadOnlyMemory<byte> value,
        CancellationToken ct
    )
    {
        var result = await store.CommitAsync(new KvBatch().Set((KvKey)key, value.Span), ct);
        return result.IsCommitted ? result.Revision : throw Unreachable(result.Reason);
    }

    /// <summary>Parses the record of an app. Returns null if the bytes are invalid.</summary>
    public static AppRecord? Parse(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return AppRecord.Parser.ParseFrom(bytes.Span) is { App.Length: > 0 } record
                ? record
                : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    public static string DescribeDamaged(string app) =>
        $"The catalog record of app '{app}' is damaged. Restore a backup of the cluster's metadata.";

    private static StorageException Unreachable(string? reason) =>
        new(StorageError.Unavailable, reason ?? "The cluster's metadata store did not respond.");
}
