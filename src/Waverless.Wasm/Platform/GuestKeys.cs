using System.Buffers;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Platform;

/// <summary>Reads keys for a guest.</summary>
internal sealed class GuestKeys : IGuestState
{
    private byte[] _key = new byte[256];

    /// <summary>Appends a value to a buffer. Allocates only for a blob.</summary>
    internal static KvRead Get(GuestContext guest, ReadOnlySpan<byte> key, ByteBuffer into)
    {
        var start = into.Length;
        var read = GetStored(guest, key, into);
        if (BlobDescriptor.Decode(into.Written[start..]) is null)
        {
            return read;
        }

        var stored = new KvEntry(
            GuestArguments.Key(key),
            into.Memory[start..],
            read.Number,
            read.DeadlineMs
        );
        var blob = HostWait.For(guest, BlobValues.ResolveAsync(guest, stored, turn: null));
        into.Truncate(start);
        if (blob is not { Value: var content })
        {
            return default;
        }

        into.Write(content.Span);
        return read with { Length = content.Length };
    }

    /// <summary>Reads a value, or the descriptor of a blob.</summary>
    internal static KvRead GetStored(
        GuestContext guest,
        ReadOnlySpan<byte> key,
        IBufferWriter<byte> into
    )
    {
        ref var copy = ref guest.States.Get<GuestKeys>()._key;
        if (!key.TryCopyTo(copy))
        {
            copy = GuestArguments.Bounded(key, "key").ToArray();
        }

        var host = HostQueue.Enter(guest);
        return HostWait.For(
            guest,
            host.GetAsync(new KvKey(copy.AsMemory(0, key.Length)), into, guest.Cancellation)
        );
    }

    /// <summary>Returns null if the key is absent. The turn is null for a synchronous read.</summary>
    internal static async ValueTask<KvEntry?> GetAsync(
        GuestContext guest,
        KvKey key,
        HostQueue.Turn? turn
    )
    {
        var value = new ArrayBufferWriter<byte>();
        var read = await guest.Host.GetAsync(key, value, guest.Cancellation);
        turn?.HoldResult(value.WrittenCount);
        var stored = new KvEntry(key, value.WrittenMemory, read.Number, read.DeadlineMs);
        return read.Found ? await BlobValues.ResolveAsync(guest, stored, turn) : null;
    }

    /// <summary>Adds a key to the argument of <see cref="GetMany"/>.</summary>
    internal static void Collect(List<KvKey> keys, ReadOnlySpan<byte> key) =>
        keys.Add(
            keys.Count < PlatformLimits.KeysMax
                ? GuestArguments.Key(key)
                : throw PlatformException.TooLarge(
                    $"One call can read at most {PlatformLimits.KeysMax} keys."
                )
        );

    internal static IReadOnlyList<KvEntry?> GetMany(GuestContext guest, List<KvKey> keys)
    {
        HostQueue.Enter(guest);
        return HostWait.For(guest, GetManyAsync(guest, keys, turn: null));
    }

    internal static async ValueTask<KvEntry?[]> GetManyAsync(
        GuestContext guest,
        List<KvKey> keys,
        HostQueue.Turn? turn
    )
    {
        long bytes = 0;
        var entries = guest.Host is INodeHost node
            ? await node.GetManyAsync(keys, Count, guest.Cancellation)
            : await guest.Host.GetManyAsync(keys, guest.Cancellation);
        return await BlobValues.ResolveAsync(guest, entries, turn);

        void Count(int length)
        {
            guest.ThrowIfInterrupted();
            bytes += length;
            if (bytes > PlatformLimits.ResultBytesMax)
            {
                throw ResultTooLarge();
            }

            Hold(guest, turn, bytes);
        }
    }

    internal static KvPage Scan(GuestContext guest, in GuestScan scan)
    {
        var page = PartitionedScan.Read(guest, scan.ToRange());
        return HostWait.For(guest, BlobValues.ResolveAsync(guest, page, turn: null));
    }

    internal static async ValueTask<KvPage> ScanAsync(
        GuestContext guest,
        KvRange range,
        HostQueue.Turn? turn
    )
    {
        var page = await BlobValues.ResolveAsync(
            guest,
            await PartitionedScan.ReadAsync(guest, range),
            turn
        );
        turn?.HoldResult(
            page.Entries.Sum(entry => (long)entry.Key.Span.Length + entry.Value.Length)
        );
        return page;
    }

    /// <summary>Counts the size of a result so far.</summary>
    internal static void Hold(GuestContext guest, HostQueue.Turn? turn, long bytes)
    {
        if (turn is null)
        {
            guest.Account.HoldScratch(bytes);
        }
        else
        {
            turn.HoldResult(bytes);
        }
    }

    internal static PlatformException ResultTooLarge() =>
        PlatformException.TooLarge(
            $"The result has more than {PlatformLimits.ResultBytesMax} bytes. Read less in one call."
        );

    public void Clear()
    {
        // Each read overwrites the part of the buffer that it uses.
    }
}

/// <summary>The options of a scan. Null means that the guest has not set an option.</summary>
internal readonly record struct GuestScan(
    KvKey? Prefix,
    KvKey? From,
    KvKey? To,
    long? Limit,
    bool IsReverse,
    KvKey? Cursor
)
{
    /// <summary>Whether the entries have empty values.</summary>
    internal bool IsKeysOnly { get; init; }

    internal KvRange ToRange()
    {
        if (Prefix is not null && (From ?? To) is not null)
        {
            throw PlatformException.InvalidArgument(
                "A scan takes a prefix or a range, but not both."
            );
        }

        var limit = (int)
            Math.Min(
                int.MaxValue,
                GuestArguments.InRange(Limit ?? int.MaxValue, 1, long.MaxValue, "limit")
            );
        var range = (
            Prefix is { } prefix
                ? KvRange.Prefix(prefix, limit)
                : new(From.GetValueOrDefault(), To.GetValueOrDefault(), limit)
        ) with
        {
            Reverse = IsReverse,
            IsKeysOnly = IsKeysOnly,
        };
        if (Cursor is not { Utf8.IsEmpty: false } cursor)
        {
            return range;
        }

        var isInRange =
            cursor.Span.SequenceCompareTo(range.From.Span) >= 0
            && (range.To.Utf8.IsEmpty || cursor.Span.SequenceCompareTo(range.To.Span) < 0);
        return isInRange
            ? range.ContinueAt(cursor)
            : throw PlatformException.BadCursor(
                "The cursor is outside the range. Pass the options of the previous page."
            );
    }
}
