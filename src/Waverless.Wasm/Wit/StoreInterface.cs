using Waverless.Wasm.Components.Model;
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
        StoreReads.Declare(wit);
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
}
