using System.Buffers.Text;
using System.Text;
using System.Text.Unicode;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Components.Interfaces.KeyValue;

/// <summary>Lists the keys of a bucket that the function may read, in the order of the store.</summary>
internal sealed class BucketListing : IGuestState
{
    private const int BytesPerKey = 64;

    // Where the latest page with a numeric cursor has ended.
    private (byte[]? Prefix, ulong Count, KvKey? Next) _latest;

    /// <summary>Returns a <c>key-response</c> whose cursor encodes the next key.</summary>
    internal static WitValue ListByKey(GuestContext guest, Bucket bucket, WitValue cursor)
    {
        var text = cursor.IsSome ? GuestArguments.Bounded(cursor.Payload.Span, "cursor") : [];
        var from = Base64Url.IsValid(text)
            ? Base64Url.DecodeFromUtf8(text)
            : throw PlatformException.InvalidArgument(
                "The cursor is not from a call of list-keys."
            );
        var (keys, next) = ReadPage(guest, bucket, new KvKey(from));
        return WitValue.Record(
            WitValue.List(keys),
            WitValue.Option(next is { } key ? Base64Url.EncodeToString(key.Span) : null)
        );
    }

    /// <summary>Returns a <c>key-response</c> whose cursor is the number of keys before the next.</summary>
    internal static WitValue ListByCount(GuestContext guest, Bucket bucket, WitValue cursor)
    {
        ref var latest = ref guest.States.Get<BucketListing>()._latest;
        var wanted = cursor.IsSome ? cursor.Payload.U64 : 0;
        var (count, from) =
            latest.Next is { } known
            && latest.Count == wanted
            && bucket.Prefix.AsSpan().SequenceEqual(latest.Prefix)
                ? (wanted, known)
                : (0UL, default(KvKey));
        while (true)
        {
            var (keys, next) = ReadPage(guest, bucket, from);
            var skipped = (int)Math.Min(wanted - count, (ulong)keys.Length);
            count += (ulong)keys.Length;
            if (count > wanted || next is null)
            {
                latest = (bucket.Prefix, count, next);
                return WitValue.Record(
                    WitValue.List(keys[skipped..]),
                    next is null ? WitValue.None : WitValue.Some(count)
                );
            }

            from = next.Value;
        }
    }

    internal static WitValue ListAll(GuestContext guest, Bucket bucket)
    {
        HostQueue.Enter(guest);
        return HostWait.For(guest, ListAllAsync(guest, bucket, turn: null));
    }

    internal static async ValueTask<WitValue> ListAllAsync(
        GuestContext guest,
        Bucket bucket,
        HostQueue.Turn? turn
    )
    {
        List<WitValue> all = [];
        long bytes = 0;
        for (KvKey? next = default(KvKey); next is { } from; )
        {
            (var keys, next) = await ReadPageAsync(guest, bucket, from);
            bytes += SizeOf(keys);
            GuestKeys.Hold(guest, turn, bytes);
            all.AddRange(
                bytes <= PlatformLimits.ResultBytesMax ? keys : throw GuestKeys.ResultTooLarge()
            );
        }

        return WitValue.List([.. all]);
    }

    /// <summary>Returns the number of bytes that a list of keys counts for.</summary>
    internal static int SizeOf(WitValue[] keys) => keys.Sum(key => key.Span.Length + BytesPerKey);

    public void Clear() => _latest = default;

    private static (WitValue[] Keys, KvKey? Next) ReadPage(
        GuestContext guest,
        Bucket bucket,
        KvKey from
    )
    {
        HostQueue.Enter(guest);
        return HostWait.For(guest, ReadPageAsync(guest, bucket, from));
    }

    /// <summary>Reads a page. Only the last page can be short, because many guests read only one.</summary>
    private static async ValueTask<(WitValue[] Keys, KvKey? Next)> ReadPageAsync(
        GuestContext guest,
        Bucket bucket,
        KvKey from
    )
    {
        const int KeysPerPage = 1000;
        List<WitValue> keys = [];
        foreach (var range in FindRanges(guest, bucket))
        {
            if (!range.To.Span.IsEmpty && from.Span.SequenceCompareTo(range.To.Span) >= 0)
            {
                continue;
            }

            KvKey? next = from.Span.SequenceCompareTo(range.From.Span) > 0 ? from : range.From;
            while (next is { } start)
            {
                if (keys.Count >= KeysPerPage)
                {
                    return ([.. keys], next);
                }

                guest.ThrowIfInterrupted();
                var rest = range with { From = start, Limit = KeysPerPage, IsKeysOnly = true };
                var page = await PartitionedScan.ReadAsync(guest, rest);
                keys.AddRange(
                    page.Entries.Where(entry => Utf8.IsValid(entry.Key.Span))
                        .Select(entry =>
                            WitValue.Bytes(entry.Key.Span[bucket.Prefix.Length..].ToArray())
                        )
                );
                next = page.Next;
            }
        }

        return ([.. keys], null);
    }

    /// <summary>Returns the parts of the bucket that the manifest lets the function scan, in order.</summary>
    private static List<KvRange> FindRanges(GuestContext guest, Bucket bucket)
    {
        List<byte[]> prefixes = [];
        foreach (var grant in guest.Call.Function.Kvs)
        {
            var app = grant.Pattern.App;
            if (
                !grant.Operations.HasFlag(KeyOperations.Get)
                || (app is null) == (bucket.Prefix is [(byte)'@', ..])
            )
            {
                continue;
            }

            byte[] literal =
            [
                .. Encoding.UTF8.GetBytes(app is null ? "" : $"@{app}/"),
                .. grant.Pattern.LiteralPrefix,
            ];
            if (literal.AsSpan().StartsWith(bucket.Prefix))
            {
                prefixes.Add(literal);
            }
            else if (bucket.Prefix.AsSpan().StartsWith(literal))
            {
                prefixes.Add(bucket.Prefix);
            }
        }

        prefixes.Sort((one, other) => one.AsSpan().SequenceCompareTo(other));
        List<KvRange> ranges = [];

        // Without a matching pattern, the scan of the whole bucket is refused with the reason.
        foreach (var prefix in prefixes.DefaultIfEmpty(bucket.Prefix))
        {
            if (ranges.Count == 0 || !prefix.AsSpan().StartsWith(ranges[^1].From.Span))
            {
                ranges.Add(KvRange.Prefix(new KvKey(prefix)));
            }
        }

        return ranges;
    }
}
