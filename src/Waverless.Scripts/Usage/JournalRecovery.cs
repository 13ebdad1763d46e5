using Waverless.Kv;

namespace Waverless.Scripts.Usage;

/// <summary>Adds the usage in the journals of ended processes to the store.</summary>
/// <remarks>
/// The commits use the writer of the journal, and depend only on the file. An interrupted recovery can
/// therefore be repeated.
/// </remarks>
internal sealed class JournalRecovery(string folder, IStorageEngine engine, TimeProvider time)
{
    // Above all sequence numbers of a running writer.
    private const long FirstSequence = 1L << 62;

    /// <summary>Returns the journals of other writers, which can still be running.</summary>
    public string[] FindOthers(UsageJournal own) =>
        Directory.Exists(folder)
            ? [.. Directory.GetFiles(folder, $"*{UsageJournal.Extension}").Except([own.FilePath])]
            : [];

    /// <summary>Recovers and deletes a journal. Does nothing while another process uses the file.</summary>
    public async Task RecoverAsync(string path, CancellationToken ct)
    {
        if (!Guid.TryParse(Path.GetFileNameWithoutExtension(path), out var writerId))
        {
            return;
        }

        var store = new UsageStore(engine, time, writerId);
        await using (var file = TryLock(path))
        {
            // The writer of an empty file can be about to lock it.
            if (file is not { Length: > 0 })
            {
                return;
            }

            await StoreAsync(store, Read(file), ct);

            // Another host can have opened the file, and must find no usage without the writer's key.
            file.SetLength(0);
            file.Flush(flushToDisk: true);
        }

        File.Delete(path);
        await store.CloseAsync(ct);
    }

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

    private static List<UsageEntry> Read(FileStream file)
    {
        var (entries, bytes) = (new List<UsageEntry>(), new byte[UsageEntry.Bytes]);
        try
        {
            while (file.ReadAtLeast(bytes, bytes.Length, false) is > 0 and var length)
            {
                if (UsageEntry.Read(bytes.AsSpan(0, length)) is { } entry)
                {
                    entries.Add(entry);
                }
            }
        }
        catch (StorageException failure)
        {
            throw new StorageException(
                failure.Error,
                $"The usage of scripts in '{file.Name}' is damaged or from a later release. Update this node, "
                    + "or delete the file to discard that usage."
            );
        }

        return entries;
    }

    private static async Task StoreAsync(
        UsageStore store,
        List<UsageEntry> entries,
        CancellationToken ct
    )
    {
        var sent = entries.Where(entry => entry.Sent != default).OrderBy(entry => entry.Sequence);
        foreach (var commit in sent.GroupBy(entry => entry.Sequence))
        {
            await store.AddAsync(commit.Key, [.. commit.Select(one => (one.App, one.Sent))], ct);
        }

        // After a power failure, an app can have an earlier entry too.
        var unsent = entries.AggregateBy(
            entry => entry.App,
            default(ScriptUsage),
            (sum, entry) => sum + (entry.Pending - entry.Sent)
        );
        foreach (var (index, chunk) in unsent.Chunk(UsageStore.AppsPerCommit).Index())
        {
            await store.AddAsync(
                FirstSequence + index,
                [.. chunk.Select(one => (one.Key, one.Value))],
                ct
            );
        }
    }
}
