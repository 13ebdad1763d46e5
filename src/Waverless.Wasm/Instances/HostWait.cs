using System.Diagnostics.CodeAnalysis;

namespace Waverless.Wasm.Instances;

/// <summary>
/// Waits for asynchronous host calls on the guest's thread. Completed calls return immediately.
/// </summary>
internal static class HostWait
{
    [SuppressMessage("Usage", "VSTHRD002", Justification = "Reads only a completed call's result.")]
    internal static T For<T>(GuestContext guest, ValueTask<T> call) =>
        call.IsCompletedSuccessfully ? call.Result : guest.Host.Wait(call);
}
