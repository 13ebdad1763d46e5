using Waverless.Invocations;
using Waverless.Wasm.Components.Async;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Http;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>Runs invocations through <c>wasi:http/handler</c>, like <see cref="IncomingHandler"/>.</summary>
internal sealed class AsyncHandler() : AsyncEntry("handle", AsyncHttpInterfaces.Exchange)
{
    internal override int Rank(TriggerKind trigger) => IncomingHandler.RankOf(trigger);

    internal override async HostTask<InvocationResult> RunAsync(
        GuestContext guest,
        AsyncExport export
    )
    {
        var result = await export.CallAsync(WitValue.Own(new AsyncRequest(GuestRequest.Of(guest))));
        if (!result.IsOk)
        {
            return IncomingHandler.Fail(
                guest,
                $"responded with the error {HttpError.Describe(result.Payload)}"
            );
        }

        var sending = SendAsync(guest, result.Payload.As<AsyncResponse>());
        await EventLoop.Current.WhenIdle(() => !sending.IsCompleted);
        while (GuestResponse.Of(guest).Drain() is { } part)
        {
            await Task.WhenAny(part);
        }

        return Complete(guest);
    }

    internal override InvocationResult? OnExit(GuestContext guest) => Complete(guest);

    private static async HostTask<bool> SendAsync(GuestContext guest, AsyncResponse response)
    {
        var head = response.GetHead(guest);
        var content = response.TakeContent(guest);
        if (content.HasStream)
        {
            head.OpenBody();
        }

        head.Send(guest);
        guest.States.Get<Returned>().Response = head;
        if (await content.CopyAsync(guest, head) is { } failure)
        {
            throw new GuestFaultException(
                InvocationStatus.Failed,
                $"{guest.Call.Address} did not complete its response. {failure.Message}"
            );
        }

        content.End(failure: null);
        return true;
    }

    private static InvocationResult Complete(GuestContext guest)
    {
        if (guest.States.Find<Returned>()?.Response is not { } response)
        {
            return IncomingHandler.Fail(
                guest,
                "ended without a response. Return one from 'handle'."
            );
        }

        return
            response.Body!.IsComplete
            || (response.Body.Failure is null && response.CanOmitBody(guest))
            ? IncomingHandler.Complete(guest, response.Status)
            : IncomingHandler.Fail(
                guest,
                "did not finish the body of its response. Close its stream, and write its trailers."
            );
    }

    /// <summary>The response that the guest has returned.</summary>
    private sealed class Returned : IGuestState
    {
        internal OutgoingResponse? Response { get; set; }

        public void Clear() => Response = null;
    }
}
