using Waverless.Wasm.Components.Async;
using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Files;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Wasi;
using static Waverless.Wasm.Components.Interfaces.FilesystemInterface;
using static Waverless.Wasm.Components.Interfaces.FilesystemValues;

namespace Waverless.Wasm.Components.Interfaces;

/// <summary>Implements <c>wasi:filesystem</c> of WASI 0.3 with the functions of WASI 0.2.</summary>
internal static class AsyncFilesystem
{
    private const string Types = "wasi:filesystem/types@0.3";
    private const string Method = "[method]descriptor.";
    private const string Ending = "future<result<_, error-code>>";
    private const string Unchanged =
        "sync sync-data get-flags set-size set-times set-times-at create-directory-at link-at readlink-at "
        + "rename-at symlink-at unlink-file-at is-same-object metadata-hash metadata-hash-at";

    internal static void AddTo(WitWorld world)
    {
        world.Add(Types, wit => DeclareTypes(wit, world["wasi:filesystem/types@0.2"]));
        world.Add("wasi:filesystem/preopens@0.3", wit => DeclarePreopens(wit, Types));
    }

    private static void DeclareTypes(WitInterface wit, WitInterface older)
    {
        DeclareAsync(wit);
        wit.Resource<FileResource>("descriptor");
        foreach (var name in Unchanged.Split(' '))
        {
            Adopt(name, call => call);
        }

        Adopt("get-type", call => Convert(call, Renumber));
        Adopt("stat", call => Convert(call, RenumberType));
        Adopt("stat-at", call => Convert(call, RenumberType));
        Adopt("open-at", Open);
        Adopt("advise", Advise);
        Adopt("remove-directory-at", RemoveFolder);

        var next = older.CallOf("[method]directory-entry-stream.read-directory-entry");
        Replace(
            "read-directory",
            $"(borrow<descriptor>) -> tuple<stream<entry>, {Ending}>",
            call => Read(call, (guest, folder, stream) => ListAsync(guest, folder, stream, next))
        );
        Replace(
            "read-via-stream",
            $"(borrow<descriptor>, u64) -> tuple<stream<u8>, {Ending}>",
            call => Read(call, SendAsync)
        );
        Replace("write-via-stream", $"(borrow<descriptor>, stream<u8>, u64) -> {Ending}", Write);
        Replace("append-via-stream", $"(borrow<descriptor>, stream<u8>) -> {Ending}", Write);

        void Replace(string name, string signature, Func<WitCall, WitCall> adapt) =>
            wit.Function(Method + name, signature, adapt(older.CallOf(Method + name)));

        void Adopt(string name, Func<WitCall, WitCall> adapt) =>
            Replace(
                name,
                $"async {older.Functions.Find(function => function.Name == Method + name)!.Text}",
                call => RenumberError(adapt(call))
            );
    }

    private static WitCall RenumberError(WitCall call) =>
        (guest, arguments) => RenumberError(call(guest, arguments));

    private static WitValue RenumberError(WitValue result) =>
        result.Case == 1 ? WitValue.Error(Renumber(result.Payload)) : result;

    /// <summary>Converts a status or an entry, whose first field is the type.</summary>
    private static WitValue RenumberType(WitValue record) =>
        WitValue.Record([Renumber(record[0]), .. record.Items[1..]]);

    private static WitCall Convert(WitCall call, Func<WitValue, WitValue> convert) =>
        (guest, arguments) =>
        {
            var result = call(guest, arguments);
            return result.IsOk ? WitValue.Ok(convert(result.Payload)) : result;
        };

    /// <summary>In WASI 0.3, reading is the default, and creating or truncating implies writing.</summary>
    private static WitCall Open(WitCall call) =>
        (guest, arguments) =>
        {
            var flags = arguments[4].U32;
            if ((flags & WriteFlag) == 0)
            {
                flags |= ReadFlag;
            }

            if (((OpenOptions)arguments[3].U32 & (OpenOptions.Create | OpenOptions.Truncate)) != 0)
            {
                flags |= WriteFlag;
            }

            var result = call(guest, [.. arguments[..4], flags]);
            return result.IsOk
                ? WitValue.Ok(
                    WitValue.Own(result.Payload.As<FileResource>() with { Flags = flags })
                )
                : result;
        };

    /// <summary>WASI 0.3 accepts no advice for a folder.</summary>
    private static WitCall Advise(WitCall call) =>
        (guest, arguments) =>
        {
            var result = call(guest, arguments);
            return result.IsOk && arguments[0].As<FileResource>().File.Node is FolderNode
                ? Result(WasiErrno.BadDescriptor)
                : result;
        };

    /// <summary>WASI 0.3 reports a link that leads outside if a slash follows the link's name.</summary>
    private static WitCall RemoveFolder(WitCall call) =>
        (guest, arguments) =>
        {
            var result = call(guest, arguments);
            var isOutside =
                !result.IsOk
                && Resume(guest, arguments[0].As<FileResource>()) is { } folder
                && PathOf(folder, arguments[1]).Find(follows: false, out _) == WasiErrno.NotCapable;
            return isOutside ? Result(WasiErrno.NotCapable) : result;
        };

    /// <summary>Returns a stream and a future for the source that a function of WASI 0.2 opens.</summary>
    private static WitCall Read(
        WitCall open,
        Func<GuestContext, WitValue, Channel, HostTask<WitValue>> copy
    ) =>
        (guest, arguments) =>
        {
            var stream = new Channel();
            var source = open(guest, arguments);
            var ending = source.IsOk ? copy(guest, source.Payload, stream) : Refuse(stream, source);
            return WitValue.Record(WitValue.Own(stream), HostStreams.Future(ending));
        };

    private static WitCall Write(WitCall open) =>
        (guest, arguments) =>
        {
            var stream = arguments[1].As<Channel>();
            var target = open(guest, [arguments[0], .. arguments[2..]]);
            return HostStreams.Future(
                target.IsOk ? ReceiveAsync(guest, stream, target.Payload) : Refuse(stream, target)
            );
        };

    private static HostTask<WitValue> Refuse(Channel stream, WitValue failure)
    {
        stream.Dispose();
        return RenumberError(failure);
    }

    private static async HostTask<WitValue> SendAsync(
        GuestContext guest,
        WitValue source,
        Channel stream
    ) => ResultOf(await HostStreams.SendAsync(guest, source.As<InputStream>(), stream));

    private static async HostTask<WitValue> ReceiveAsync(
        GuestContext guest,
        Channel stream,
        WitValue target
    ) => ResultOf(await HostStreams.ReceiveAsync(guest, stream, target.As<OutputStream>()));

    private static WitValue ResultOf(IoError? error) =>
        RenumberError(Result(error?.Code as WasiErrno? ?? WasiErrno.Success));

    private static async HostTask<WitValue> ListAsync(
        GuestContext guest,
        WitValue folder,
        Channel stream,
        WitCall next
    )
    {
        var result = next(guest, [folder]);
        while (result is { IsOk: true, Payload.IsSome: true } && !stream.IsDropped)
        {
            // A read that arrives at a waiting write would end after one entry.
            await stream.WhenDemanded();
            await stream.WriteAsync(RenumberType(result.Payload.Payload));
            result = next(guest, [folder]);
        }

        folder.Release();
        stream.Dispose();
        return result.IsOk ? WitValue.Ok() : RenumberError(result);
    }
}
