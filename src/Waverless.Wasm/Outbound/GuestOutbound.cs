using Waverless.Invocations;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Outbound;

/// <summary>Outbound HTTP for a guest on a thread. All requests end with the invocation.</summary>
internal sealed class GuestOutbound : IGuestState
{
    private OutboundSession? _session;

    /// <inheritdoc cref="OutboundSession.CreateBody()"/>
    internal static OutboundBody CreateBody(GuestContext guest) => SessionOf(guest).CreateBody();

    /// <inheritdoc cref="OutboundSession.CreateBody(ReadOnlySpan{byte})"/>
    internal static OutboundBody CreateBody(GuestContext guest, ReadOnlySpan<byte> bytes) =>
        SessionOf(guest).CreateBody(bytes);

    /// <inheritdoc cref="OutboundSession.Send"/>
    internal static OutboundExchange Send(GuestContext guest, OutboundRequest request)
    {
        // The request must not reveal data that a crash can still undo.
        if (guest.Host is INodeHost node)
        {
            if (request.Body is not null)
            {
                // The guest can continue the body after further reads.
                node.ConfirmLaterReads();
            }

            Wait(guest, node.ConfirmAsync(guest.Cancellation).AsTask());
        }

        try
        {
            return SessionOf(guest).Send(request);
        }
        catch (InvocationRefusedException ended)
        {
            throw new GuestFaultException(ended.Status, ended.Message);
        }
    }

    /// <summary>Blocks until the headers of the response have arrived.</summary>
    /// <exception cref="OutboundException">The request failed.</exception>
    internal static OutboundResponse WaitForResponse(GuestContext guest, OutboundExchange exchange)
    {
        Wait(guest, exchange.Response);
        return HostWait.For(guest, new ValueTask<OutboundResponse>(exchange.Response));
    }

    /// <summary>Blocks until a task of a request has completed. Stops a guest that is interrupted.</summary>
    internal static void Wait(GuestContext guest, Task task)
    {
        try
        {
            HostWait.For(guest, CompleteAsync(task));
        }
        catch (InvocationRefusedException ended)
        {
            throw new GuestFaultException(ended.Status, ended.Message);
        }

        guest.ThrowIfInterrupted();

        static async ValueTask<bool> CompleteAsync(Task task)
        {
            await new ValueTask(task);
            return true;
        }
    }

    public void Clear()
    {
        _session?.Dispose();
        _session = null;
    }

    private static OutboundSession SessionOf(GuestContext guest) =>
        guest.States.Get<GuestOutbound>()._session ??= new(
            OutboundClient.Of(guest.App.Services),
            guest.Call,
            guest.App.Time,
            guest.Cancellation
        )
        {
            Host = guest.Host as INodeHost,
        };
}
