using Waverless.Cluster.Messages.Wire;
using Waverless.Invocations;
using Waverless.Locks;

namespace Waverless.Cluster.Locking;

/// <summary>Converts information about waiting lock requests to messages and back.</summary>
internal static class LockWaitCodec
{
    public static InvocationId Encode(InvocationRef invocation) =>
        new()
        {
            BootId = invocation.BootId,
            Id = invocation.Id,
            Function = invocation.Function,
        };

    public static InvocationRef Decode(InvocationId wire) =>
        new(wire.BootId, wire.Id, wire.Function);

    public static LockWaitsReply Encode(IEnumerable<LockWait> waits, ulong bootId) =>
        new()
        {
            BootId = bootId,
            Waits =
            {
                waits.Select(wait => new LockWaitsReply.Types.Wait
                {
                    Number = wait.Number,
                    Key = wait.Key,
                    Callers = { wait.Chain.Select(Encode) },
                    Blockers = { wait.Blockers.Select(Encode) },
                }),
            },
        };

    public static IEnumerable<LockWait> Decode(LockWaitsReply wire) =>
        from wait in wire.Waits
        where wait.Callers.Count > 0
        select new LockWait(
            wire.BootId,
            wait.Number,
            wait.Key,
            [.. wait.Callers.Select(Decode)],
            [.. wait.Blockers.Select(Decode)]
        );
}
