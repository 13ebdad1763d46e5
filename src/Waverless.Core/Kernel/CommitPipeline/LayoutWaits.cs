using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Flow;

namespace Waverless.Kv;

/// <summary>Delays host code and commits while an app is paused for a repartitioning or an export.</summary>
internal static class LayoutWaits
{
    /// <summary>Maximum time for which a list of all apps waits for one of them.</summary>
    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Waits for the node, for an <see cref="EarlyRead"/>, and while the app is paused.</summary>
    /// <param name="commits">The node's pipeline.</param>
    /// <param name="ready">The node's readiness.</param>
    /// <param name="app">Name of the app. Null for all apps.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="StorageException">The pause timed out, or the early read was lost.</exception>
    public static async ValueTask OpenAsync(
        this CommitPipeline commits,
        NodeReadiness ready,
        string? app,
        CancellationToken ct
    )
    {
        ready.MarkUse(app);
        await ready.EnsureOpen().OrCancelledAsync(ct);
        if (EarlyRead.Pending is { } early && await early.WaitAsync(ct) is { } loss)
        {
            throw new StorageException(StorageError.Unavailable, loss);
        }

        if (commits.Lockouts.WereUsed && app != PartitionId.MetadataApp)
        {
            commits.Lockouts.ThrowIfClosed(app, AmbientTenant.Current.Key);
        }

        if (app is null)
        {
            foreach (var deployed in commits.Catalog.Apps.Values)
            {
                await deployed.LayoutGate.WaitAsync(ListTimeout, ct);
            }
        }
        else if (commits.IsRemoved(app))
        {
            // Without the app's layout, a key would be looked up in the wrong partition.
            throw new StorageException(StorageError.Unavailable, KvRejection.Removed(app));
        }
        else if (
            commits.ChangingGateOf(app) is { } gate
            && await gate.WaitAsync(null, ct) is { } reason
        )
        {
            throw new StorageException(StorageError.Unavailable, reason);
        }
    }

    /// <summary>Returns the gate of an app whose layout is changing. Otherwise null.</summary>
    public static LayoutGate? ChangingGateOf(this CommitPipeline commits, string app) =>
        commits.HasChangingLayouts
        && commits.Catalog.Apps.GetValueOrDefault(app)?.LayoutGate is { IsChanging: true } gate
            ? gate
            : null;

    /// <inheritdoc cref="Events.ExportPauses.Find" path="/summary"/>
    public static Task? FindPause(
        this CommitPipeline commits,
        string app,
        in CommitOrigin origin
    ) => commits.Queues.ExportPauses.Find(app, origin.Context);

    /// <summary>Commits a batch, and repeats it in the new layout if its keys select its partition.</summary>
    public static async ValueTask<CommitResult> CommitAsync(
        CommitPipeline commits,
        string app,
        PartitionId? home,
        Commit commit,
        CommitOrigin origin,
        CancellationToken ct
    )
    {
        await (commits.FindPause(app, origin) ?? Task.CompletedTask);

        // Later messages could overtake a message that goes to a former partition of another app.
        foreach (
            var target in (origin.Messages ?? [])
                .Select(message => message.Resolve(app).App)
                .Distinct()
        )
        {
            if (
                target != app
                && commits.ChangingGateOf(target) is { } other
                && commit.Transaction is null
            )
            {
                await other.WaitAsync(null, ct);
            }
        }

        var gate = home is null ? commits.ChangingGateOf(app) : null;
        var operations = commit.Mark();
        var since = gate?.Time!.GetTimestamp() ?? 0;
        while (true)
        {
            var result = await commits.CommitNowAsync(app, home, commit, origin, ct);
            if (
                gate is null
                || result.Status != CommitStatus.Rejected
                || result.Code != FailureCode.Repartitioned
                || !await gate.TryDelayAsync(since)
                || await gate.WaitAsync(null, ct) is not null
            )
            {
                return result;
            }

            commit.ResetTo(operations);
        }
    }

    /// <summary>Returns where a commit of host code waits for a drain. Null if it does not wait.</summary>
    public static LayoutGate? FindDrain(in BuiltCommit built, in CommitOrigin origin)
    {
        var (commit, _, app, _, _, snapshot, _, _) = built;
        if (origin.IsForEvent || origin.Context.FollowsEvent || commit.Transaction is not null)
        {
            return null;
        }

        var hold = snapshot.Apps.GetValueOrDefault(app)?.Hold;
        for (var index = 0; index < origin.Messages?.Count; index++)
        {
            hold ??= snapshot.Apps.GetValueOrDefault(origin.Messages[index].Resolve(app).App)?.Hold;
        }

        return hold?.GateFor(isAdmitted: false);
    }

    /// <summary>Waits for a drain, and commits with the events of the version that runs then.</summary>
    public static async ValueTask<CommitResult> CommitAfterDrainAsync(
        this CommitPipeline commits,
        LayoutGate gate,
        BuiltCommit built,
        CommitOrigin origin,
        CancellationToken ct
    )
    {
        built.Commit.ResetTo(built.BeforeEvents);
        return await gate.WaitAsync(null, ct) is { } reason
            ? throw new StorageException(StorageError.Unavailable, reason)
            : await commits.CommitCoreAsync(built.App, built.Home, built.Commit, origin, ct);
    }

    public static void MarkUse(this NodeReadiness ready, string? app)
    {
        if (app != PartitionId.MetadataApp)
        {
            ready.Use.Mark();
        }
    }
}
