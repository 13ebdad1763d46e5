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
internal sealed class HandlerEntry() : ComponentEntry("handle", HandleSignature)
{
    internal const string HandleSignature =
        "(name: string, input: list<u8>, event: option<event>) -> result<list<u8>, failure>";

    internal static void Declare(WitInterface wit)
    {
        wit.Use(PlatformWorld.Types, "event", "failure");
        wit.Export(new HandlerEntry());
    }

    internal static AppTraits AllowEvents(AppTraits traits) =>
        traits with
        {
            SupportedSettings =
                traits.SupportedSettings | RuntimeSettings.Batch | RuntimeSettings.ValueAtEvent,
        };

    /// <summary>Returns the arguments for an event.</summary>
    internal static WitValue[] ArgumentsOf(GuestContext guest, FunctionEvent item) =>
        [
            guest.Call.Address.Function,
            WitValue.Bytes(item.Key?.Utf8 ?? item.Payload),
            WitValue.Some(TypesInterface.ToValue(item)),
        ];

    /// <summary>Returns the arguments for a call.</summary>
    internal static WitValue[] ArgumentsOf(GuestContext guest, ReadOnlyMemory<byte> input) =>
        [guest.Call.Address.Function, WitValue.Bytes(input), WitValue.None];

    /// <summary>Takes the result of one call of the export.</summary>
    internal static void Accept(GuestContext guest, WitValue result)
    {
        if (result.IsOk)
        {
            // A job runs alone, and keeps its response.
            if (!guest.Call.IsBatch || guest.Call.Events.Count == 1)
            {
                GuestResponse.Of(guest).Write(result.Payload.Span);
            }

            return;
        }

        var failure = TypesInterface.ToResult(guest, result.Payload);
        if (!guest.Call.IsBatch)
        {
            throw GuestFailures.Of(guest).Stop(failure);
        }

        GuestEvents.Fail(guest, failure);
    }

    internal override int Rank(TriggerKind trigger) => 2;

    internal override AppTraits AddTraits(
        AppTraits traits,
        IReadOnlyList<FunctionManifest> functions
    ) => AllowEvents(traits);

    internal override InvocationResult? Run(GuestContext guest, IComponentExport export)
    {
        if (!guest.Call.IsBatch)
        {
            var arguments = GuestEvents.Current(guest) is { } only
                ? ArgumentsOf(guest, only)
                : ArgumentsOf(guest, ReadInput(guest));
            return TryHandle(guest, export, arguments) ? GuestResponse.Complete(guest) : null;
        }

        while (GuestEvents.Next(guest) is { } item)
        {
            if (!TryHandle(guest, export, ArgumentsOf(guest, item)))
            {
                return null;
            }
        }

        return GuestResponse.Complete(guest);
    }

    private static bool TryHandle(GuestContext guest, IComponentExport export, WitValue[] arguments)
    {
        if (!export.TryCall(arguments, out var result))
        {
            return false;
        }

        Accept(guest, result);
        return true;
    }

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
