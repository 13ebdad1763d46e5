using Waverless.Invocations;
using Waverless.Outputs;
using Waverless.Runtime;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Wit;

/// <summary>Implements <c>waverless:platform/context</c>.</summary>
internal static class ContextInterface
{
    internal static void Declare(WitInterface wit)
    {
        wit.AddTraits = traits =>
            traits with
            {
                ReadsUser = true,
                SupportedSettings = traits.SupportedSettings | RuntimeSettings.ValueAtEvent,
            };
        wit.Use(PlatformWorld.Types, "event", "failure", "priority", "trigger");
        wit.Type(
            "invocation",
            "record { app: string, name: string, id: string, trigger: trigger, attempt: u32, "
                + "priority: priority, remaining: u64, partition-key: option<string>, fairness-key: "
                + "option<string>, traceparent: option<string>, tracestate: option<string>, user: "
                + "option<string>, claims: list<tuple<string, string>> }"
        );
        wit.Function("current", "() -> invocation", (guest, _) => Describe(guest));
        wit.Function(
            "events",
            "() -> list<event>",
            (guest, _) => WitValue.List([.. guest.Call.Events.Select(TypesInterface.ToValue)])
        );
        wit.Function(
            "secret",
            "(name: string) -> result<string, failure>",
            Fallible.Function(
                (guest, arguments) => GuestFacts.SecretOf(guest, arguments[0].ToText())
            )
        );
        wit.Function("progress", "(value: f64, message: string)", ReportProgress);
        wit.Function(
            "append-output",
            "(item: string) -> result<_, failure>",
            Fallible.Function(
                (guest, arguments) =>
                {
                    HostQueue.Enter(guest).AppendOutput(arguments[0].ToText());
                    return default;
                }
            )
        );
        wit.Function(
            "fail",
            "(reason: failure)",
            (guest, arguments) =>
                throw GuestFailures.Of(guest).Stop(TypesInterface.ToResult(guest, arguments[0]))
        );
    }

    private static WitValue Describe(GuestContext guest)
    {
        var call = guest.Call;
        var trace = call.Trace.OrCurrentSpan();
        return WitValue.Record(
            call.Address.App,
            call.Address.Function,
            GuestFacts.IdOf(guest),
            WitValue.Variant((int)call.Trigger),
            call.Attempt,
            WitValue.Variant(GuestFacts.PriorityOf(guest)),
            (long)GuestFacts.Remaining(guest).TotalMilliseconds,
            WitValue.Option(PartitionKeyOf(call)),
            WitValue.Option(call.FairnessKey),
            WitValue.Option(trace.ToTraceParent()),
            WitValue.Option(trace.State),
            WitValue.Option(GuestFacts.UserOf(guest)),
            PlatformValues.Pairs(GuestFacts.ClaimsOf(guest) ?? [])
        );
    }

    private static string? PartitionKeyOf(Invocation call)
    {
        try
        {
            return CallKey.TextOf(call);
        }
        catch (InvocationRefusedException)
        {
            // Only the hash of a long key is known. The guest may need just the other fields.
            return call.PartitionKey;
        }
    }

    private static WitValue ReportProgress(GuestContext guest, ReadOnlySpan<WitValue> arguments)
    {
        GuestWork.ReportProgress(guest, arguments[0].F64, arguments[1].Span);
        return default;
    }
}
