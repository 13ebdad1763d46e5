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

        var blob = BlobValues.Resolve(
            guest,
            new KvEntry(GuestArguments.Key(key), into.Memory[start..], read.Number, read.DeadlineMs)
        );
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

        return HostWait.For(
            guest,
            guest.Host.GetAsync(new KvKey(copy.AsMemory(0, key.Length)), into, guest.Cancellation)
        );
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
        long bytes = 0;
        var entries = HostWait.For(
            guest,
            guest.Host is INodeHost node
                ? node.GetManyAsync(keys, Count, guest.Cancellation)
                : guest.Host.GetManyAsync(keys, guest.Cancellation)
        );
        return BlobValues.Resolve(guest, entries);

        void Count(int length)
        {
            guest.ThrowIfInterrupted();
            bytes += length;
            if (bytes > PlatformLimits.ResultBytesMax)
            {
                throw ResultTooLarge();
            }

            guest.Account.HoldScratch(bytes);
        }
    }

    internal static KvPage Scan(GuestContext guest, in GuestScan scan) =>
        BlobValues.Resolve(guest, PartitionedScan.Read(guest, scan.ToRange()));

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
