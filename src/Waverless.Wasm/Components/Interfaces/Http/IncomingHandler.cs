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

    internal override int Rank(TriggerKind trigger) => trigger == TriggerKind.Http ? 3 : 1;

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

        var fault = outparam.FindFault(guest);

        // Other callers do not see the status, and would take an error page for the result.
        if (
            fault is null
            && guest.Call.Trigger != TriggerKind.Http
            && outparam.Response!.Status is >= 400 and var status
        )
        {
            fault =
                $"responded to {request.Method} {request.PathWithQuery} with {status}: "
                + guest.Output.ResultExcerpt;
        }

        return fault is null
            ? GuestResponse.Complete(guest)
            : InvocationResult.Fail(
                InvocationStatus.Failed,
                $"{guest.Call.Address} {fault}\n{guest.Output.ReadErrors(guest.Host)}".TrimEnd()
            );
    }
}
