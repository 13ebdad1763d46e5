using System.Runtime.InteropServices;
using Waverless.Kv;

namespace Waverless.Scripts.Usage;

/// <summary>Adds the usage in the journals of ended processes to the store.</summary>
/// <remarks>The commits depend only on the file, so an interrupted recovery can be repeated.</remarks>
internal sealed class JournalRecovery(string folder, IStorageEngine engine, TimeProvider time)
{
    private static readonly TimeSpan CreationTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Recovers all journals that no process uses. Returns the first failure, or null.</summary>
    public async Task<StorageException?> RecoverOthersAsync(UsageJournal own, CancellationToken ct)
    {
        StorageException? first = null;
        foreach (var path in List(ref first).Except([own.FilePath]))
        {
            try
            {
                await RecoverAsync(path, ct);
            }
            catch (Exception e)
                when (e is StorageException or IOException or UnauthorizedAccessException)
            {
                first ??= NotRecovered(path, e);
            }
        }

        return first;
    }

    /// <summary>Recovers and deletes a journal. Does nothing while another process uses the file.</summary>
    public async Task RecoverAsync(string path, CancellationToken ct)
    {
        if (!Guid.TryParse(Path.GetFileNameWithoutExtension(path), out var writerId))
        {
            return;
        }

        // The original of a copied journal can still run, so its sequence numbers are left alone.
        var heirId = new Guid(Array.ConvertAll(writerId.ToByteArray(), one => (byte)~one));
        UsageStore writer = new(engine, time, writerId),
            heir = new(engine, time, heirId);
        await using (var file = TryLock(path))
        {
            // The writer of a new file can be about to lock it.
            if (file is null || (file.Length == 0 && IsNew(path)))
            {
                return;
            }

            var bytes = new byte[UsageEntry.Bytes];
            await file.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, ct);
            var (head, entries) = (MemoryMarshal.Read<JournalHead>(bytes), ReadEntries(file));
            if (!head.IsOutdated(await writer.ReadSequenceAsync(ct)))
            {
                await StoreAsync(writer, heir, head, entries, ct);
            }

            // Another host can have opened the file, and must find no usage without the writer's key.
            file.SetLength(0);
            file.Flush(flushToDisk: true);
        }

        File.Delete(path);
        await Task.WhenAll(writer.CloseAsync(ct), heir.CloseAsync(ct));
    }

    private static StorageException NotRecovered(string path, Exception failure) =>
        new(
            (failure as StorageException)?.Error ?? StorageError.Unavailable,
            $"The usage of scripts in '{path}' was not added. If the file is damaged, delete it to "
                + $"discard that usage. {failure.Message}"
        );

    private static FileStream? TryLock(string path)
    {
        try
        {
            return new(path, FileMode.Open, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static List<UsageEntry> ReadEntries(FileStream file)
    {
        var (entries, bytes) = (new List<UsageEntry>(), new byte[UsageEntry.Bytes]);
        while (file.ReadAtLeast(bytes, bytes.Length, false) is > 0 and var length)
        {
            if (UsageEntry.Read(bytes.AsSpan(0, length)) is { } entry)
            {
                entries.Add(entry);
            }
        }

        return entries;
    }

    private static async Task StoreAsync(
        UsageStore writer,
        UsageStore heir,
        JournalHead head,
        List<UsageEntry> entries,
        CancellationToken ct
    )
    {
        // Commits before the last one were confirmed, and a later one was not sent.
        var last = entries.FindAll(entry =>
            entry.Sequence == head.Sequence && entry.Sent != default
        );
        await writer.AddAsync(head.Sequence, [.. last.Select(one => (one.App, one.Sent))], ct);

        // After a power failure, an app can have an earlier entry too.
        var unsent = entries.AggregateBy(
            entry => entry.App,
            default(ScriptUsage),
            (sum, entry) =>
                sum + (entry.Sequence > head.Sequence ? entry.Pending : entry.Pending - entry.Sent)
        );
        foreach (var (index, chunk) in unsent.Chunk(UsageStore.AppsPerCommit).Index())
        {
            await heir.AddAsync(index, [.. chunk.Select(one => (one.Key, one.Value))], ct);
        }
    }

    private bool IsNew(string path) =>
        time.GetUtcNow() - File.GetLastWriteTimeUtc(path) < CreationTimeout;

    private string[] List(ref StorageException? failure)
    {
        try
        {
            return Directory.Exists(folder)
                ? Directory.GetFiles(folder, $"*{UsageJournal.Extension}")
                : [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            failure = NotRecovered(folder, e);
            return [];
        }
    }
}
