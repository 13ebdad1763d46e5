using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Platform;

/// <summary>A lock that a guest holds. The node releases remaining locks after the commit.</summary>
internal sealed class GuestLock(LockGrant grant)
{
    internal Revision Token => grant.Token;

    internal static GuestLock Acquire(GuestContext guest, ReadOnlySpan<byte> key, bool isShared) =>
        new(
            HostWait.For(
                guest,
                HostQueue
                    .Enter(guest)
                    .LockAsync(
                        GuestArguments.Key(key),
                        isShared ? LockMode.Read : LockMode.Write,
                        guest.Cancellation
                    )
            )
        );

    internal void Release(GuestContext guest) => HostQueue.Enter(guest).Unlock(grant.Id);
}
