using System.Buffers;
using Waverless.Kv;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Wit;

/// <summary>Implements <c>waverless:platform/store</c>.</summary>
internal static class StoreInterface
{
    internal static void Declare(WitInterface wit)
    {
        wit.Use(PlatformWorld.Types, "failure");
        wit.Type(
            "entry",
            "record { key: list<u8>, value: list<u8>, revision: u64, expires-at: option<u64> }"
        );
        wit.Type(
            "range",
            "record { prefix: option<list<u8>>, start: option<list<u8>>, end: option<list<u8>>, "
                + "limit: option<u32>, reverse: option<bool>, cursor: option<list<u8>> }"
        );
        wit.Type("page", "record { entries: list<entry>, cursor: option<list<u8>> }");
        wit.Type("expiry", "variant { after(u64), at(u64) }");
        wit.Type("condition", "variant { absent, present, revision(u64) }");
        wit.Resource<GuestBatch>("batch", (_, batch) => batch.Discard())
            .Constructor("()", (guest, _) => WitValue.Own(new GuestBatch(guest)))
            .Method(
                "require",
                "(key: list<u8>, condition: condition) -> result<_, failure>",
                Fallible.Method<GuestBatch>(
                    (_, batch, arguments) => Fallible.AddTo(batch, arguments, Require)
                )
            )
            .Method(
                "commit",
                "() -> result<u64, failure>",
                Fallible.Method<GuestBatch>((_, batch, _) => Commit(batch))
            );
        wit.Resource<GuestLock>("lock", (guest, held) => held.Release(guest))
            .Method(
                "token",
                "() -> tuple<u64, u64>",
                (_, held, _) => WitValue.Record(held.Token.Incarnation, held.Token.Number)
            );
        wit.Function(
            "get",
            "(key: list<u8>) -> result<option<entry>, failure>",
            Fallible.Function(Get)
        );
        wit.Function(
            "get-many",
            "(keys: list<list<u8>>) -> result<list<option<entry>>, failure>",
            Fallible.Function(GetMany)
        );
        wit.Function(
            "scan",
            "(range: range) -> result<page, failure>",
            Fallible.Function((guest, arguments) => Scan(guest, arguments[0], isKeysOnly: false))
        );
        wit.Function(
            "scan-keys",
            "(range: range) -> result<page, failure>",
            Fallible.Function((guest, arguments) => Scan(guest, arguments[0], isKeysOnly: true))
        );
        wit.Function(
            "set",
            "(key: list<u8>, value: list<u8>, expiry: option<expiry>, batch: option<borrow<batch>>)"
                + " -> result<_, failure>",
            Fallible.Write(Set)
        );
        wit.Function(
            "remove",
            "(key: list<u8>, batch: option<borrow<batch>>) -> result<_, failure>",
            Fallible.Write(Remove)
        );
        wit.Function(
            "acquire",
            "(key: list<u8>, is-shared: bool) -> result<lock, failure>",
            Fallible.Function(
                (guest, arguments) =>
                    WitValue.Own(GuestLock.Acquire(guest, arguments[0].Span, arguments[1].Bool))
            )
        );
    }

    private static WitValue Get(GuestContext guest, ReadOnlySpan<WitValue> arguments)
    {
        var key = GuestArguments.Key(arguments[0].Span);
        var value = new ArrayBufferWriter<byte>();
        var read = GuestKeys.GetStored(guest, key.Span, value);
        return
            read.Found
            && BlobValues.Resolve(
                guest,
                new KvEntry(key, value.WrittenMemory, read.Number, read.DeadlineMs)
            )
                is { } entry
            ? WitValue.Some(ToValue(entry))
            : WitValue.None;
    }

    private static WitValue GetMany(GuestContext guest, ReadOnlySpan<WitValue> arguments)
    {
        List<KvKey> keys = [];
        foreach (var key in arguments[0].Items)
        {
            GuestKeys.Collect(keys, key.Span);
        }

        var entries = GuestKeys.GetMany(guest, keys);
        return WitValue.List([
            .. entries.Select(found =>
                found is { } entry ? WitValue.Some(ToValue(entry)) : WitValue.None
            ),
        ]);
    }

    private static WitValue Scan(GuestContext guest, WitValue range, bool isKeysOnly)
    {
        var scan = new GuestScan(
            Prefix: range[0].KeyOrNull(),
            From: range[1].KeyOrNull(),
            To: range[2].KeyOrNull(),
            Limit: range[3].IsSome ? range[3].Payload.U32 : null,
            IsReverse: range[4].IsTrue(),
            Cursor: range[5].KeyOrNull()
        );
        var page = GuestKeys.Scan(guest, scan with { IsKeysOnly = isKeysOnly });
        return WitValue.Record(
            WitValue.List([.. page.Entries.Select(ToValue)]),
            PlatformValues.Option(page.Next?.Utf8)
        );
    }

    private static WitValue Set(GuestBatch batch, ReadOnlySpan<WitValue> arguments)
    {
        var (expiry, ms) = (arguments[2].CaseOrNull(), arguments[2].NumberOrNull());
        batch.Set(
            arguments[0].Span,
            arguments[1].Span,
            lifetimeMs: expiry == 0 ? ms : null,
            expiresAtMs: expiry == 1 ? ms : null
        );
        return default;
    }

    private static WitValue Remove(GuestBatch batch, ReadOnlySpan<WitValue> arguments)
    {
        batch.Delete(arguments[0].Span);
        return default;
    }

    private static WitValue Require(GuestBatch batch, ReadOnlySpan<WitValue> arguments)
    {
        var condition = arguments[1];
        if (condition.Case is 0 or 1)
        {
            batch.RequirePresence(arguments[0].Span, isPresent: condition.Case == 1);
        }
        else
        {
            batch.RequireRevision(arguments[0].Span, condition.Payload.U64);
        }

        return default;
    }

    private static WitValue Commit(GuestBatch batch)
    {
        var result = batch.Commit();
        return result.IsCommitted
            ? result.Revision.Number
            : throw new PlatformException(GuestBatch.ConditionFailed(result));
    }

    private static WitValue ToValue(KvEntry entry) =>
        WitValue.Record(
            WitValue.Bytes(entry.Key.Utf8),
            WitValue.Bytes(entry.Value),
            entry.Number,
            entry.DeadlineMs == 0 ? WitValue.None : WitValue.Some(entry.DeadlineMs)
        );
}
