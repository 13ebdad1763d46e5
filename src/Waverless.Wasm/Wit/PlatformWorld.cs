using Waverless.Runtime;
using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Wit;

/// <summary>The host side of the packages in sdk/wit.</summary>
internal static class PlatformWorld
{
    internal const string Package = "waverless:platform/";
    internal const string Types = Package + "types";
    internal const string Store = Package + "store";
    internal const string Calls = Package + "calls";

    private const string AsyncPackage = "waverless:platform-async/";

    internal static void AddTo(WitWorld world)
    {
        world.Add(Types + "@1", TypesInterface.Declare);
        world.Add(Store + "@1", StoreInterface.Declare);
        world.Add(Package + "handler@1", HandlerEntry.Declare);
        world.Add(Package + "context@1", ContextInterface.Declare);
        world.Add(Package + "blobs@1", BlobsInterface.Declare);
        world.Add(Package + "messages@1", MessagesInterface.Declare);
        world.Add(Package + "timers@1", TimersInterface.Declare);
        world.Add(Package + "workflows@1", WorkflowsInterface.Declare);
        world.Add(Calls + "@1", CallsInterface.Declare);
        world.Add(AsyncPackage + "async-handler@1", AsyncHandlerEntry.Declare);
        world.Add(AsyncPackage + "calls@1", CallsInterface.DeclareAsync);
        world.Add(AsyncPackage + "store@1", StoreReads.DeclareAsync);
    }

    internal static AppTraits AllowSends(AppTraits traits) =>
        traits with
        {
            SupportedSettings = traits.SupportedSettings | RuntimeSettings.Sends,
        };
}
