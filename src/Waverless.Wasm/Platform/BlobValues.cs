using Waverless.Kv;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Platform;

/// <summary>Keeps the descriptor, which is the stored value of a blob's key, away from guests.</summary>
internal static class BlobValues
{
    /// <summary>Returns a value of an event. Null for a blob, whose content may no longer exist.</summary>
    internal static ReadOnlyMemory<byte>? AtEvent(ReadOnlyMemory<byte>? value) =>
        value is { } bytes && BlobDescriptor.Decode(bytes.Span) is null ? value : default;

    /// <summary>Returns an entry with its blob's content. Null if the key has since been deleted.</summary>
    /// <param name="guest">The invocation.</param>
    /// <param name="entry">The entry as it is stored.</param>
    /// <param name="turn">Null for a synchronous read.</param>
    /// <param name="room">Maximum size of the content.</param>
    internal static async ValueTask<KvEntry?> ResolveAsync(
        GuestContext guest,
        KvEntry entry,
        HostQueue.Turn? turn,
        long room = PlatformLimits.ResultBytesMax
    )
    {
        if (BlobDescriptor.Decode(entry.Value.Span) is null)
        {
            return entry;
        }

        using var reader = await GuestBlobs.OpenAsync(guest, entry.Key);
        if (reader is null)
        {
            return null;
        }

        if (reader.Length > room)
        {
            throw PlatformException.TooLarge(
                $"With the blob '{entry.Key}', the result has more than {PlatformLimits.ResultBytesMax} "
                    + "bytes. Open the blob, and read it in parts."
            );
        }

        GuestKeys.Hold(guest, turn, PlatformLimits.ResultBytesMax - room + reader.Length);
        var content = new byte[reader.Length];
        for (var at = 0; at < content.Length; )
        {
            var part = content.AsMemory(at, Math.Min(content.Length - at, BlobStore.ChunkBytes));
            at += await GuestBlobs.WaitAsync(reader.ReadAsync(at, part, guest.Cancellation));
            guest.ThrowIfInterrupted();
        }

        return entry with
        {
            Value = content,
        };
    }

    internal static async ValueTask<KvEntry?[]> ResolveAsync(
        GuestContext guest,
        IReadOnlyList<KvEntry?> entries,
        HostQueue.Turn? turn
    )
    {
        long room = PlatformLimits.ResultBytesMax;
        var resolved = new KvEntry?[entries.Count];
        for (var at = 0; at < resolved.Length; at++)
        {
            resolved[at] = entries[at] is { } entry
                ? await ResolveAsync(guest, entry, turn, room)
                : null;
            room -= resolved[at]?.Value.Length ?? 0;
        }

        return resolved;
    }

    /// <summary>Ends a page early if its blobs would make it large.</summary>
    internal static async ValueTask<KvPage> ResolveAsync(
        GuestContext guest,
        KvPage page,
        HostQueue.Turn? turn
    )
    {
        var (entries, bytes) = (new List<KvEntry>(page.Entries.Count), 0L);
        foreach (var entry in page.Entries)
        {
            bytes += BlobDescriptor.Decode(entry.Value.Span)?.Length ?? 0;
            if (entries.Count > 0 && bytes > BlobStore.ChunkBytes)
            {
                return new KvPage(entries, entry.Key);
            }

            if (await ResolveAsync(guest, entry, turn) is { } resolved)
            {
                entries.Add(resolved);
            }
        }

        return new KvPage(entries, page.Next);
    }
}
