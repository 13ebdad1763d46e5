using Waverless.Runtime;
using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Wit;

/// <summary>The host side of the package in sdk/wit.</summary>
internal static class PlatformWorld
{
    internal const string Package = "waverless:platform/";
    internal const string Types = Package + "types";
    internal const string Store = Package + "store";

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
        world.Add(Package + "calls@1", CallsInterface.Declare);
    }

    internal static AppTraits AllowSends(AppTraits traits) =>
        traits with
        {
            SupportedSettings = traits.SupportedSettings | RuntimeSettings.Sends,
        };
}
