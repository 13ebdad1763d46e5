using System.Runtime.ExceptionServices;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Http;

/// <summary>
/// The first failure of the request or response body. It fails the invocation even if the guest continues.
/// </summary>
internal sealed class TransferFailure : IGuestState
{
    private Exception? _first;

    internal static void Record(GuestContext guest, Exception failure) =>
        guest.States.Get<TransferFailure>()._first ??= failure;

    internal void Throw() => ExceptionDispatchInfo.Throw(_first!);

    public void Clear() => _first = null;
}
