using Waverless.Wasm.Components.Async;
using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Interfaces.KeyValue;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Interfaces.Spin;

/// <summary>Maps the third, asynchronous version of Spin's <c>key-value</c> to the second.</summary>
internal static class AsyncSpinStores
{
    private const string Method = "[method]store.";

    internal static void Declare(WitInterface wit, WitInterface older)
    {
        wit.Use($"{older.Name}@2", "error");
        wit.Resource<Bucket>("store");
        foreach (
            var name in (string[])
                [
                    "[static]store.open",
                    Method + "get",
                    Method + "exists",
                    Method + "set",
                    Method + "delete",
                ]
        )
        {
            var function = older.Functions.Find(one => one.Name == name)!;
            wit.Function(name, $"async {function.Text}", function.Call!);
        }

        var list = older.CallOf(Method + "get-keys");
        wit.Function(
            Method + "get-keys",
            "async (borrow<store>) -> tuple<stream<string>, future<result<_, error>>>",
            (guest, arguments) =>
            {
                var stream = new Channel();
                var ending = SendAsync(guest, list(guest, arguments), stream);
                return WitValue.Record(WitValue.Own(stream), HostStreams.Future(ending));
            }
        );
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
}
