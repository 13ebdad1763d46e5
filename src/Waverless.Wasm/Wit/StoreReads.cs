using Waverless.Kv;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Wit;

/// <summary>Implements the reads of <c>waverless:platform/store</c> and their asynchronous forms.</summary>
internal static class StoreReads
{
    // Approximate host memory of a key, besides its bytes.
    private const int KeyBytes = 64;

    private const string ScanSignature = "(range: range) -> result<page, failure>";

    private static readonly (string Name, string Signature, Decoder Decode)[] Functions =
    [
        ("get", "(key: list<u8>) -> result<option<entry>, failure>", Get),
        ("get-many", "(keys: list<list<u8>>) -> result<list<option<entry>>, failure>", GetMany),
        ("scan", ScanSignature, (guest, range) => Scan(guest, range, isKeysOnly: false)),
        ("scan-keys", ScanSignature, (guest, range) => Scan(guest, range, isKeysOnly: true)),
    ];

    private delegate Read Decoder(GuestContext guest, WitValue argument);

    internal static void Declare(WitInterface wit)
    {
        foreach (var (name, signature, decode) in Functions)
        {
            wit.Function(
                name,
                signature,
                Fallible.Function(
                    (guest, arguments) =>
                    {
                        var read = decode(guest, arguments[0]);
                        HostQueue.Enter(guest);
                        return HostWait.For(guest, read.RunAsync(null));
                    }
                )
            );
        }
    }

    internal static void DeclareAsync(WitInterface wit)
    {
        wit.Use(PlatformWorld.Types, "failure");
        wit.Use(PlatformWorld.Store, "entry", "range", "page");
        foreach (var (name, signature, decode) in Functions)
        {
            wit.AsyncFunction(
                name,
                $"async {signature}",
                Fallible.AsyncFunction(
                    (guest, arguments, ct) =>
                    {
                        var read = decode(guest, arguments[0]);
                        return AsyncOperations.RunAsync(guest, read.Bytes, read.RunAsync, ct);
                    }
                )
            );
        }
    }

    private static Read Get(GuestContext guest, WitValue argument)
    {
        var key = GuestArguments.Key(argument.Span);
        return new(
            key.Span.Length,
            async turn => ToOption(await GuestKeys.GetAsync(guest, key, turn))
        );
    }

    private static Read GetMany(GuestContext guest, WitValue argument)
    {
        List<KvKey> keys = [];
        foreach (var key in argument.Items)
        {
            GuestKeys.Collect(keys, key.Span);
        }

        return new(
            keys.Sum(key => (long)KeyBytes + key.Span.Length),
            async turn =>
                WitValue.List(
                    Array.ConvertAll(await GuestKeys.GetManyAsync(guest, keys, turn), ToOption)
                )
        );
    }

    private static Read Scan(GuestContext guest, WitValue argument, bool isKeysOnly)
    {
        var scan = new GuestScan(
            Prefix: argument[0].KeyOrNull(),
            From: argument[1].KeyOrNull(),
            To: argument[2].KeyOrNull(),
            Limit: argument[3].IsSome ? argument[3].Payload.U32 : null,
            IsReverse: argument[4].IsTrue(),
            Cursor: argument[5].KeyOrNull()
        );
        var range = (scan with { IsKeysOnly = isKeysOnly }).ToRange();
        return new(
            range.From.Span.Length + range.To.Span.Length,
            async turn => ToValue(await GuestKeys.ScanAsync(guest, range, turn))
        );
    }

    private static WitValue ToOption(KvEntry? found) =>
        found is { } entry ? WitValue.Some(ToValue(entry)) : WitValue.None;

    private static WitValue ToValue(KvPage page) =>
        WitValue.Record(
            WitValue.List([.. page.Entries.Select(ToValue)]),
            PlatformValues.Option(page.Next?.Utf8)
        );

    private static WitValue ToValue(KvEntry entry) =>
        WitValue.Record(
            WitValue.Bytes(entry.Key.Utf8),
            WitValue.Bytes(entry.Value),
            entry.Number,
            entry.DeadlineMs == 0 ? WitValue.None : WitValue.Some(entry.DeadlineMs)
        );

    /// <summary>A read that no longer needs the guest's memory.</summary>
    /// <param name="Bytes">Size of the copied arguments.</param>
    /// <param name="RunAsync">Reads in a turn, which is null for a synchronous read.</param>
    private readonly record struct Read(
        long Bytes,
        Func<HostQueue.Turn?, ValueTask<WitValue>> RunAsync
    );
}
