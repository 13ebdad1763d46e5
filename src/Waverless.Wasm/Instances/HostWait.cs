using System.Diagnostics.CodeAnalysis;
using Waverless.Wasm.Http;

namespace Waverless.Wasm.Instances;

/// <summary>
/// Waits for asynchronous host calls on the guest's thread. Completed calls return immediately.
/// </summary>
internal static class HostWait
{
    [SuppressMessage("Usage", "VSTHRD002", Justification = "Reads only a completed call's result.")]
    internal static T For<T>(GuestContext guest, ValueTask<T> call)
    {
        if (call.IsCompletedSuccessfully)
        {
            return call.Result;
        }

        GuestResponse.WhileBusy(guest);
        return guest.Host.Wait(call);
    }
}
