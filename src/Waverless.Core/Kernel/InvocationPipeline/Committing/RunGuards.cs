using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Keeps dry runs, duplicates and runs that have lost a lock from having effects.</summary>
internal static class RunGuards
{
    public static void ThrowIfLockLost(this InvocationRun run)
    {
        if (run.Locks?.FindLost() is not null)
        {
            throw run.LockLost();
        }
    }

    public static InvocationRefusedException LockLost(this InvocationRun run)
    {
        var key = run.Locks?.FindLost()?.Name.Key.ToString();
        return new InvocationRefusedException(
            InvocationStatus.LockLost,
            $"'{run.Call.Address}' lost {(key is null ? "a lock" : $"the lock of '{key}'")} before "
                + "its commit; nothing was written."
        );
    }

    /// <summary>
    /// Throws if the invocation is a dry run. Called before an operation that cannot be undone.
    /// </summary>
    public static void ThrowIfDryRun(this InvocationRun run, string what)
    {
        if (run.Call.Replay?.Preview is not null)
        {
            throw CommitPreview.Forbidden(run.Call.Address, what);
        }
    }

    /// <summary>
    /// Adds conditions that fail the commit if another run has already completed the events.
    /// </summary>
    public static void AppendClaims(this InvocationRun run, Commit commit)
    {
        if (run.Attempt is not { Lane: { } lane, Pending: { } pending })
        {
            run.Attempt.Claim?.AppendTo(commit);
            return;
        }

        foreach (var item in run.Call.Batch?.Pending ?? [pending])
        {
            if (item.MayHaveDuplicate)
            {
                commit.RequireEvent(lane.Utf8Function, item.State, item.Position);
            }
        }
    }
}
