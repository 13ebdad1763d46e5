using Waverless.Wasm.Components.Interfaces;
using Waverless.Wasm.Components.Interfaces.Http;
using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Interfaces.KeyValue;
using Waverless.Wasm.Components.Interfaces.Spin;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Wit;

namespace Waverless.Wasm.Components;

/// <summary>The interfaces that components can import and export.</summary>
internal static class HostWorld
{
    internal static WitWorld Interfaces { get; } = Create();

    private static WitWorld Create()
    {
        var world = new WitWorld();
        world.Add("wasi:io/error@0.2", IoError.Declare);
        world.Add("wasi:io/poll@0.2", Pollable.Declare);
        world.Add("wasi:io/streams@0.2", StreamsInterface.Declare);
        world.Add("wasi:clocks/monotonic-clock@0.2", MonotonicClockInterface.Declare);
        world.Add("wasi:clocks/monotonic-clock@0.3", MonotonicClockInterface.DeclareAsync);
        world.Add("wasi:clocks/wall-clock@0.2", WallClockInterface.Declare);
        world.Add("wasi:clocks/system-clock@0.3", WallClockInterface.DeclareSystem);
        world.Add("wasi:clocks/types@0.3", wit => wit.Type("duration", "u64"));
        world.Add("wasi:http/types@0.2", HttpTypesInterface.Declare);
        world.Add("wasi:http/incoming-handler@0.2", IncomingHandler.Declare);
        world.Add("wasi:http/outgoing-handler@0.2", OutgoingRequest.DeclareHandler);
        world.Add("wasi:keyvalue/store@0.2", KeyValueInterfaces.DeclareStore);
        world.Add("wasi:keyvalue/atomics@0.2", KeyValueInterfaces.DeclareAtomics);
        world.Add("wasi:keyvalue/batch@0.2", KeyValueInterfaces.DeclareBatch);
        world.Add("wasi:config/store@0.2", ConfigInterface.Declare);
        world.Add("wasi:config/runtime@0.2", ConfigInterface.Declare);
        world.Add("wasi:logging/logging@0.1", LoggingInterface.Declare);
        world.Add("fermyon:spin/key-value@2", KeyValueInterfaces.DeclareSpin);
        world.Add("fermyon:spin/variables@2", ConfigInterface.DeclareSpin);
        world.Add(
            "spin:key-value/key-value@3",
            wit => AsyncSpinStores.Declare(wit, world["fermyon:spin/key-value@2"])
        );
        world.Add("spin:variables/variables@3", ConfigInterface.DeclareAsyncSpin);
        world.Add("fermyon:spin/config@1", ConfigInterface.DeclareFirstSpin);
        world.Add("fermyon:spin/http@1", SpinHttp.DeclareOutbound);
        world.Add($"{SpinNames.Inbound}@1", SpinHttp.DeclareInbound);
        world.Add("wasi:filesystem/types@0.2", FilesystemInterface.DeclareTypes);
        world.Add(
            "wasi:filesystem/preopens@0.2",
            wit => FilesystemInterface.DeclarePreopens(wit, "wasi:filesystem/types@0.2")
        );
        AsyncFilesystem.AddTo(world);
        AsyncHttpInterfaces.AddTo(world);
        CliInterfaces.AddTo(world);
        RandomInterfaces.AddTo(world);
        SocketInterfaces.AddTo(world);
        PlatformWorld.AddTo(world);
        return world;
    }
}
