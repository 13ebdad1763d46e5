using System.Collections.Concurrent;
using Waverless.Apps;
using Waverless.Cluster;

namespace Waverless.Invocations;

/// <summary>
/// The invocations of this node that wait for functions on other nodes. Thread-safe.
/// </summary>
/// <param name="bootId">Boot id of this node.</param>
internal sealed class RemoteCallWaits(ulong bootId)
{
    private readonly ConcurrentDictionary<RemoteCallWait, byte> _waits = new();

    public RemoteCallWait Begin(IStrand waiter, FunctionAddress function, NodeId node)
    {
        var wait = new RemoteCallWait(waiter, function, node);
        for (var above = waiter.Call; above is not null; above = above.Parent)
        {
            above.WaitReason = wait;
        }

        _waits.TryAdd(wait, 0);
        return wait;
    }

    /// <summary>Unregisters a wait for a remote call.</summary>
    /// <param name="wait">The wait.</param>
    /// <param name="hasTimedOut">
    /// Whether the call timed out. If true, the invocation and its callers keep their
    /// <c>WaitReason</c>, so that their error messages can say what they were waiting for.
    /// </param>
    public void End(RemoteCallWait wait, bool hasTimedOut)
    {
        _waits.TryRemove(wait, out _);
        var above = hasTimedOut ? null : wait.Waiter.Call;
        for (; above is not null; above = above.Parent)
        {
            above.WaitReason = above.WaitReason == wait ? null : above.WaitReason;
        }
    }

    /// <summary>
    /// Traces a call from another node back to an invocation on this node. Returns the nearest
    /// local invocation in the call chain that is still waiting, or null if there is none.
    /// </summary>
    public IStrand? FindLocalCaller(in Caller caller)
    {
        foreach (var above in caller.RemoteChain ?? [])
        {
            var wait =
                above.BootId == bootId
                    ? _waits.Keys.FirstOrDefault(wait => wait.Waiter.Id == above.Id)
                    : null;
            if (wait is not null)
            {
                return wait.Waiter;
            }
        }

        return null;
    }
}

/// <summary>Describes an invocation that waits for a function on another node.</summary>
internal sealed class RemoteCallWait(IStrand waiter, FunctionAddress function, NodeId node)
    : IWaitReason
{
    public IStrand Waiter => waiter;

    public string Describe() =>
        $"'{waiter.Call.Address}' waits for '{function}', which runs on node {node}";
}
