using Waverless.Invocations;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Http;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>Runs invocations through <c>wasi:http/incoming-handler</c>.</summary>
internal sealed class IncomingHandler()
    : ComponentEntry("handle", "(incoming-request, response-outparam)")
{
    internal static void Declare(WitInterface wit)
    {
        wit.Use(HttpTypesInterface.Name, "incoming-request", "response-outparam");
        wit.Export(new IncomingHandler());
    }

    internal static int RankOf(TriggerKind trigger) => trigger == TriggerKind.Http ? 3 : 1;

    internal override int Rank(TriggerKind trigger) => RankOf(trigger);

    internal override InvocationResult? Run(GuestContext guest, IComponentExport export)
    {
        var request = GuestRequest.Of(guest);
        var outparam = new ResponseOutparam();
        if (
            !export.TryCall(
                [WitValue.Own(new IncomingRequestResource(request)), WitValue.Own(outparam)],
                out _
            )
            && guest.ExitCode != 0
        )
        {
            return null;
        }

        return outparam.FindFault(guest) is { } fault
            ? Fail(guest, fault)
            : Complete(guest, outparam.Response!.Status);
    }

    /// <summary>Returns the result of a handler that has written its whole response.</summary>
    internal static InvocationResult Complete(GuestContext guest, int status)
    {
        // Web frameworks turn an uncaught exception into 500, which must not commit half of a transaction.
        // Callers without HTTP do not see the status, and would take any error page for the result.
        // The node decides for events.
        var request = GuestRequest.Of(guest);
        if (guest.Call.IsEventTriggered || (request.IsHttp ? status != 500 : status < 400))
        {
            return GuestResponse.Complete(guest);
        }

        var target = request.IsHttp ? "" : " to POST /";
        var failure = Fail(guest, $"responded{target} with {status}: {guest.Output.ResultExcerpt}");
        var page = GuestResponse.Complete(guest);
        return !page.IsErrorResponse ? page
            : guest.Call.Trigger != TriggerKind.Http ? failure
            : page with { Status = failure.Status, Error = failure.Error };
    }

    internal static InvocationResult Fail(GuestContext guest, string fault) =>
        InvocationResult.Fail(InvocationStatus.Failed, $"{guest.Call.Address} {fault}");
}
