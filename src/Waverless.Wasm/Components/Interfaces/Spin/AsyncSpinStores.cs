using System.Buffers;
using Waverless.Kv;
using Waverless.Wasm.Components.Async;
using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Interfaces.KeyValue;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Components.Interfaces.Spin;

/// <summary>Implements the third, asynchronous version of Spin's <c>key-value</c>.</summary>
internal static class AsyncSpinStores
{
    private const string Open = "[static]store.open";

    /// <summary>Copies the arguments of a method.</summary>
    private delegate Operation Decoder(GuestContext guest, Bucket bucket, WitValue[] arguments);

    internal static void Declare(WitInterface wit, WitInterface older)
    {
        wit.Use($"{older.Name}@2", "error");
        wit.Function(Open, "async (string) -> result<store, error>", older.CallOf(Open));
        wit.Resource<Bucket>("store")
            .AsyncMethod("get", "async (string) -> result<option<list<u8>>, error>", Queue(Get))
            .AsyncMethod("exists", "async (string) -> result<bool, error>", Queue(Contains))
            .AsyncMethod("set", "async (string, list<u8>) -> result<_, error>", Queue(Set))
            .AsyncMethod("delete", "async (string) -> result<_, error>", Queue(Delete))
            .AsyncMethod(
                "get-keys",
                "async () -> tuple<stream<string>, future<result<_, error>>>",
                (guest, arguments, ct) => StreamAsync(guest, Queue(List)(guest, arguments, ct))
            );
    }

    private static WitAsyncCall Queue(Decoder decode) =>
        (guest, arguments, ct) => RunAsync(guest, decode, arguments.ToArray(), ct);

    private static async HostTask<WitValue> RunAsync(
        GuestContext guest,
        Decoder decode,
        WitValue[] arguments,
        CancellationToken ct
    )
    {
        try
        {
            var operation = decode(guest, arguments[0].As<Bucket>(), arguments[1..]);
            return WitValue.Ok(
                await AsyncOperations.RunAsync(guest, operation.Bytes, operation.RunAsync, ct)
            );
        }
        catch (Exception exception) when (PlatformFailure.From(exception) is { } failure)
        {
            ct.ThrowIfCancellationRequested();
            return KeyValueInterfaces.ToSpinError(guest, failure);
        }
    }

    private static Operation Get(GuestContext guest, Bucket bucket, WitValue[] arguments)
    {
        var key = GuestArguments.Key(bucket.Locate(arguments[0]));
        return new(
            key.Span.Length,
            async turn =>
                await GuestKeys.GetAsync(guest, key, turn) is { } entry
                    ? WitValue.Some(WitValue.Bytes(entry.Value))
                    : WitValue.None
        );
    }

    private static Operation Contains(GuestContext guest, Bucket bucket, WitValue[] arguments)
    {
        var key = GuestArguments.Key(bucket.Locate(arguments[0]));
        return new(
            key.Span.Length,
            async _ =>
                (
                    await guest.Host.GetAsync(
                        key,
                        new ArrayBufferWriter<byte>(),
                        guest.Cancellation
                    )
                ).Found
        );
    }

    private static Operation Set(GuestContext guest, Bucket bucket, WitValue[] arguments) =>
        Commit(guest, bucket.AddSets(guest, new(), [WitValue.Record(arguments)]));

    private static Operation Delete(GuestContext guest, Bucket bucket, WitValue[] arguments) =>
        Commit(guest, new KvBatch().Delete(bucket.Locate(arguments[0])));

    private static Operation Commit(GuestContext guest, KvBatch batch) =>
        new(
            batch.Commit.EncodedBytes,
            async _ =>
            {
                Bucket.IsCommitted(await guest.Host.CommitAsync(batch, guest.Cancellation));
                return default;
            }
        );

    private static Operation List(GuestContext guest, Bucket bucket, WitValue[] arguments) =>
        new(0, turn => BucketListing.ListAllAsync(guest, bucket, turn));

    private static async HostTask<WitValue> StreamAsync(
        GuestContext guest,
        HostTask<WitValue> listing
    )
    {
        var stream = new Channel();
        var ending = SendAsync(guest, await listing, stream);
        return WitValue.Record(WitValue.Own(stream), HostStreams.Future(ending));
    }

    private static async HostTask<WitValue> SendAsync(
        GuestContext guest,
        WitValue result,
        Channel stream
    )
    {
        var keys = result.IsOk ? result.Payload.Items.ToArray() : [];
        var bytes = BucketListing.SizeOf(keys);
        var state = IoState.Of(guest);
        state.Hold(bytes);
        await stream.WriteAsync(keys);
        state.Hold(-bytes);
        stream.Dispose();
        return result.IsOk ? WitValue.Ok() : result;
    }

    /// <summary>A use of the store that no longer needs the guest's memory.</summary>
    /// <param name="Bytes">Size of the copied arguments.</param>
    /// <param name="RunAsync">Runs in the operation's turn.</param>
    private readonly record struct Operation(
        long Bytes,
        Func<HostQueue.Turn, ValueTask<WitValue>> RunAsync
    );
}
