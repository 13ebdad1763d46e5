using System.Buffers;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Http;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Wit;

/// <summary>Runs invocations through the export <c>waverless:platform/handler</c>.</summary>
internal sealed class HandlerEntry()
    : ComponentEntry(
        "handle",
        "(name: string, input: list<u8>, event: option<event>) -> result<list<u8>, failure>"
    )
{
    internal static void Declare(WitInterface wit)
    {
        wit.Use(PlatformWorld.Types, "event", "failure");
        wit.Export(new HandlerEntry());
    }

    internal override int Rank(TriggerKind trigger) => 2;

    internal override AppTraits AddTraits(
        AppTraits traits,
        IReadOnlyList<FunctionManifest> functions
    ) =>
        traits with
        {
            SupportedSettings =
                traits.SupportedSettings | RuntimeSettings.Batch | RuntimeSettings.ValueAtEvent,
        };

    internal override InvocationResult? Run(GuestContext guest, IComponentExport export)
    {
        if (guest.Call.IsBatch)
        {
            return RunBatch(guest, export);
        }

        if (!TryHandle(guest, export, GuestEvents.Current(guest), out var result))
        {
            return null;
        }

        if (!result.IsOk)
        {
            throw GuestFailures.Of(guest).Stop(TypesInterface.ToResult(guest, result.Payload));
        }

        GuestResponse.Of(guest).Write(result.Payload.Span);
        return GuestResponse.Complete(guest);
    }

    private static InvocationResult? RunBatch(GuestContext guest, IComponentExport export)
    {
        while (GuestEvents.Next(guest) is { } item)
        {
            if (!TryHandle(guest, export, item, out var result))
            {
                return null;
            }

            if (!result.IsOk)
            {
                GuestEvents.Fail(guest, TypesInterface.ToResult(guest, result.Payload));
            }
            else if (guest.Call.Events.Count == 1)
            {
                // A job runs alone, and keeps its response.
                GuestResponse.Of(guest).Write(result.Payload.Span);
            }
        }

        return GuestResponse.Complete(guest);
    }

    private static bool TryHandle(
        GuestContext guest,
        IComponentExport export,
        FunctionEvent? item,
        out WitValue result
    ) =>
        export.TryCall(
            [
                guest.Call.Address.Function,
                WitValue.Bytes(item is null ? ReadInput(guest) : item.Key?.Utf8 ?? item.Payload),
                item is null ? WitValue.None : WitValue.Some(TypesInterface.ToValue(item)),
            ],
            out result
        );

    private static ReadOnlyMemory<byte> ReadInput(GuestContext guest)
    {
        var input = GuestInput.Of(guest);
        var all = new ArrayBufferWriter<byte>();
        while (input.Wait() is > 0 and var available)
        {
            all.Advance(input.Read(all.GetSpan(available)));
        }

        return all.WrittenMemory;
    }
}
