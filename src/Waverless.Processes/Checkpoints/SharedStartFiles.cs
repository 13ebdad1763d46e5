using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using Waverless.Kv;

namespace Waverless.Processes.Checkpoints;

/// <summary>
/// Lets the nodes of a cluster share the files that speed up process starts. Each file is stored under its
/// content hash in the cluster's metadata, which only the cluster's nodes can read. Thread-safe.
/// </summary>
/// <param name="metadata">
/// Returns the store with the cluster's metadata. Null if the node does not belong to a cluster.
/// </param>
/// <param name="log">Logger for rejected files.</param>
internal sealed class SharedStartFiles(Func<IKvStore?> metadata, ILogger log)
{
    /// <summary>
    /// Maximum size in bytes of an archive of start files. Larger archives are not shared.
    /// </summary>
    public const int BytesMax = 64 << 20;

    /// <summary>
    /// Maximum number of archives of start files that are stored per app. Each combination of app
    /// version and runtime has its own archive.
    /// </summary>
    public const int PerAppMax = 4;

    /// <summary>
    /// Time for which shared start files are stored. A node that needs the files later creates them
    /// itself.
    /// </summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(7);

    /// <summary>Whether the node belongs to a cluster.</summary>
    public bool IsShared => metadata() is not null;

    /// <summary>
    /// Downloads the files that another node has created. Returns false if there are none or the
    /// metadata is unavailable.
    /// </summary>
    /// <param name="app">Name of the app.</param>
    /// <param name="use">Key of the app version and environment that the files must match.</param>
    /// <param name="file">File to write.</param>
    /// <param name="ct">Cancels the download.</param>
    /// <exception cref="IOException">The disk is full or has failed.</exception>
    public async Task<bool> TryFetchAsync(string app, string use, string file, CancellationToken ct)
    {
        if (metadata() is not { } store)
        {
            return false;
        }

        try
        {
            KvKey key = RecordOf(app, use);
            var record = new ArrayBufferWriter<byte>();
            var read = await store.GetAsync(key, record, ct);
            if (!read.Found)
            {
                return false;
            }

            var hash = Encoding.UTF8.GetString(record.WrittenSpan);
            if (await CopyAsync(store, hash, file, ct) is not { } defect)
            {
                return true;
            }

            Log.StartFilesRefused(log, app, defect);
            // Delete the key that refers to the invalid archive, so that a node can upload a valid
            // one.
            await store.CommitAsync(new KvBatch().DeleteIfRevision(key, read.Number), ct);
            return false;
        }
        catch (StorageException)
        {
            return false;
        }
    }

    /// <summary>
    /// Uploads an archive of start files for the other nodes, unless an archive is already stored for
    /// the same app version and environment.
    /// </summary>
    /// <param name="app">Name of the app.</param>
    /// <param name="use">Key of the app version and environment that the files match.</param>
    /// <param name="file">Path of the archive.</param>
    /// <param name="ct">Cancels the upload and deletes its incomplete data.</param>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public async Task UploadAsync(string app, string use, string file, CancellationToken ct)
    {
        if (metadata() is not { } store || new FileInfo(file).Length > BytesMax)
        {
            return;
        }

        try
        {
            KvKey key = RecordOf(app, use);
            if ((await store.GetAsync(key, new ArrayBufferWriter<byte>(), ct)).Found)
            {
                return;
            }

            var hash = HashOf(file);
            await using var content = File.OpenRead(file);
            await using var writer = await store.OpenBlobWriteAsync(FilesOf(hash), ct);
            var batch = new KvBatch()
                .RequireAbsent(key)
                .Set(key, Encoding.UTF8.GetBytes(hash), Lifetime)
                .SetBlob(await writer.CompleteAsync(content, ct), Lifetime);
            await store.CommitAsync(batch, ct);
            await TrimAsync(store, app, ct);
        }
        catch (Exception e) when (e is StorageException or KvWriteException)
        {
            // Ignore the error. The other nodes create their own files.
        }
    }

    private static string PrefixOf(string app) => $"start/{app}/";

    private static string RecordOf(string app, string use) => PrefixOf(app) + use;

    private static string FilesOf(string hash) => $"start-files/{hash}";

    /// <summary>
    /// Copies a stored file and checks its hash. Returns the problem if the file is invalid,
    /// otherwise null.
    /// </summary>
    private static async Task<string?> CopyAsync(
        IKvStore store,
        string hash,
        string file,
        CancellationToken ct
    )
    {
        using var blob = await store.OpenBlobReadAsync(FilesOf(hash), ct);
        if (blob is null or { Length: > BytesMax })
        {
            return $"the archive has {blob?.Length ?? 0} bytes; expected 1 to {BytesMax}.";
        }

        await using (var copy = File.Create(file))
        {
            await blob.CopyToAsync(copy, ct: ct);
        }

        var found = HashOf(file);
        return found == hash ? null : $"the archive's hash is {found}; expected {hash}.";
    }

    private static async Task TrimAsync(IKvStore store, string app, CancellationToken ct)
    {
        var kept = await store.ScanAsync(KvRange.Prefix(PrefixOf(app)), 0, ct);
        foreach (var old in kept.Entries.OrderByDescending(entry => entry.Number).Skip(PerAppMax))
        {
            var hash = Encoding.UTF8.GetString(old.Value.Span);
            var batch = new KvBatch().DeleteIfRevision(old.Key, old.Number);
            await store.CommitAsync(batch.Delete((KvKey)FilesOf(hash)), ct);
        }
    }

    private static string HashOf(string file)
    {
        using var stream = File.OpenRead(file);
        return Convert.ToHexStringLower(SHA256.HashData(stream));
    }
}
