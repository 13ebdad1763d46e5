using System.Buffers;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Wasm.Components.Async;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Http;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Wit;

/// <summary>Runs invocations through the export <c>waverless:platform-async/async-handler</c>.</summary>
internal sealed class AsyncHandlerEntry()
    : AsyncEntry("handle", $"async {HandlerEntry.HandleSignature}")
{
    internal static void Declare(WitInterface wit)
    {
        wit.Use(PlatformWorld.Types, "event", "failure");
        wit.Export(new AsyncHandlerEntry());
    }

    internal override int Rank(TriggerKind trigger) => 2;

    internal override AppTraits AddTraits(
        AppTraits traits,
        IReadOnlyList<FunctionManifest> functions
    ) => HandlerEntry.AllowEvents(traits);

    internal override async HostTask<InvocationResult> RunAsync(
        GuestContext guest,
        AsyncExport export
    )
    {
        if (!guest.Call.IsBatch)
        {
            var arguments = GuestEvents.Current(guest) is { } only
                ? HandlerEntry.ArgumentsOf(guest, only)
                : HandlerEntry.ArgumentsOf(guest, await ReadInputAsync(guest));
            var response = await export.CallAsync(arguments);
            if (response.IsOk)
            {
                await EventLoop.Current.WhenIdle();
            }

            HandlerEntry.Accept(guest, response);
            return GuestResponse.Complete(guest);
        }

        while (GuestEvents.Next(guest) is { } item)
        {
            var result = await export.CallAsync(HandlerEntry.ArgumentsOf(guest, item));

            // Otherwise, the remaining operations of this event would count for the next event.
            await EventLoop.Current.WhenIdle();
            await HostQueue.WhenFree(guest);
            HandlerEntry.Accept(guest, result);
        }

        return GuestResponse.Complete(guest);
    }

    private static async HostTask<ReadOnlyMemory<byte>> ReadInputAsync(GuestContext guest)
    {
        var input = GuestInput.Of(guest);
        var all = new ArrayBufferWriter<byte>();
        while (!input.IsAtEnd)
        {
            await input.Ready;
            guest.Account.HoldScratch(
                PlatformLimits.BufferGrowth * (all.WrittenCount + input.Available)
            );
            all.Advance(input.ReadAvailable(all.GetSpan(input.Available)));
        }

        return all.WrittenMemory;
    }
}
