using Waverless.Wasm.Components.Async;
using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Interfaces;

/// <summary>Serves the standard streams to WASI 0.3.</summary>
internal static class AsyncStandardStreams
{
    private const string Types = "wasi:cli/types@0.3";
    private const int Io = 0;

    internal static void AddTo(WitWorld world)
    {
        world.Add(Types, wit => wit.Type("error-code", "enum { io, illegal-byte-sequence, pipe }"));
        world.Add("wasi:cli/stdin@0.3", DeclareInput);
        world.Add("wasi:cli/stdout@0.3", wit => DeclareOutput(wit, isError: false));
        world.Add("wasi:cli/stderr@0.3", wit => DeclareOutput(wit, isError: true));
    }

    private static void DeclareInput(WitInterface wit)
    {
        wit.Use(Types, "error-code");
        wit.Function(
            "read-via-stream",
            "() -> tuple<stream<u8>, future<result<_, error-code>>>",
            (guest, _) => Read(guest)
        );
    }

    private static void DeclareOutput(WitInterface wit, bool isError)
    {
        wit.Use(Types, "error-code");
        wit.Function(
            "write-via-stream",
            "(stream<u8>) -> future<result<_, error-code>>",
            (guest, arguments) => Write(guest, arguments[0].As<Channel>(), isError)
        );
    }

    private static WitValue Read(GuestContext guest)
    {
        var stream = new Channel();
        var copy = HostStreams.SendAsync(guest, new StandardInput(), stream);
        return WitValue.Record(WitValue.Own(stream), HostStreams.Future(ResultOfAsync(copy)));
    }

    private static WitValue Write(GuestContext guest, Channel stream, bool isError)
    {
        var copy = HostStreams.ReceiveAsync(
            guest,
            stream,
            new StandardOutput(isError) { IsAsync = true }
        );
        return HostStreams.Future(ResultOfAsync(copy));
    }

    private static async HostTask<WitValue> ResultOfAsync(HostTask<IoError?> copy) =>
        await copy is null ? WitValue.Ok() : WitValue.Error(WitValue.Variant(Io));
}
