using System.Collections.Concurrent;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.Hosting;

/// <summary>Removes the apps of a single node, and orders the changes of each app. Thread-safe.</summary>
internal sealed class LocalRemovals(Node node, AppInstaller installer, AppProblems problems)
{
    private const int Passes = 2;

    // For each app that is being changed, a task that completes with the change.
    private readonly ConcurrentDictionary<string, Task> _changes = new(StringComparer.Ordinal);

    private AppRemover Remover => node.Remover;

    public bool IsRemoving(string app) =>
        Remover.Find(app).Phase == RemovalPhase.Deleting
        || node.Catalog.Current.Apps.GetValueOrDefault(app) is { LayoutGate.IsDraining: true };

    /// <summary>Continues the deletions that a restart has interrupted, once the node is ready.</summary>
    public void Resume()
    {
        foreach (var (app, removal) in node.Catalog.Removals)
        {
            if (node.Member is null && removal.Phase == RemovalPhase.Deleting)
            {
                var deleting = RunExclusiveAsync(app, () => DeleteAsync(app, removal));
                Remover.Tasks.Start(() => deleting);
            }
        }
    }

    /// <summary>Runs a change of an app while no other change of the app is running.</summary>
    /// <exception cref="AppOperationException">A removal has not ended in time.</exception>
    public async Task<T> RunExclusiveAsync<T>(string app, Func<Task<T>> change)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        while (_changes.GetOrAdd(app, done.Task) is var other && other != done.Task)
        {
            await WaitAsync(app, other);
        }

        try
        {
            return await change();
        }
        finally
        {
            _changes.TryRemove(app, out _);
            done.SetResult();
        }
    }

    /// <inheritdoc cref="IApps.RemoveAsync"/>
    public async Task<bool> RemoveAsync(string app, AppDataPolicy data)
    {
        var removing = RunExclusiveAsync(app, () => RemoveExclusiveAsync(app, data));
        await WaitAsync(app, removing);
        return await removing;
    }

    private async Task WaitAsync(string app, Task change)
    {
        while (!change.IsCompleted)
        {
            await change
                .WaitAsync(Remover.WaitTimeout, Remover.Delays)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!change.IsCompleted && IsRemoving(app))
            {
                throw AppOperationException.Pending(app);
            }
        }
    }

    private async Task<bool> RemoveExclusiveAsync(string app, AppDataPolicy data)
    {
        var known = Remover.Find(app);
        if (
            known.Phase != RemovalPhase.Kept
            && !node.Catalog.Current.Apps.ContainsKey(app)
            && !problems.Contains(app)
            && !(data == AppDataPolicy.Delete && await Remover.HasDataAsync(app))
        )
        {
            return false;
        }

        Remover.SetDraining(app, isDraining: true);
        try
        {
            await Remover.DrainAsync(app);
            if (data == AppDataPolicy.Delete)
            {
                return await DeleteAsync(
                    app,
                    new AppRemoval(RemovalPhase.Deleting, Remover.NextDeletion(known.DeletedMicros))
                );
            }

            await installer.RemoveLocalAsync(app, new(RemovalPhase.Kept, known.DeletedMicros));
            return true;
        }
        finally
        {
            Remover.SetDraining(app, isDraining: false);
        }
    }

    private async Task<bool> DeleteAsync(string app, AppRemoval removal)
    {
        await node.Readiness.Task;
        var loop = new BackgroundLoop(Remover.Tasks, AppRemover.RetryDelay, NodeWork.Removal, app)
        {
            IsTransient = _ => node.Catalog.IsRemoved(app),
        };
        var isDeleted = await loop.RetryAsync(async () =>
        {
            await installer.RemoveLocalAsync(app, removal);
            for (var pass = 0; pass < Passes; pass++)
            {
                await EraseAsync(app);
            }

            Failpoints.Hit(Failpoint.RemovalErased);
            await installer.RemoveLocalAsync(app, removal with { Phase = RemovalPhase.Deleted });
        });
        return isDeleted
            ? true
            : throw new OperationCanceledException(
                $"The node stopped while '{app}' was being removed."
            );
    }

    private async Task EraseAsync(string app)
    {
        var all = Enumerable.Range(0, PartitionId.CountMax);
        if (
            await Remover.EraseAsync(app, all, () => Task.CompletedTask) is
            { Count: < PartitionId.CountMax }
        )
        {
            throw new StorageException(
                StorageError.Unavailable,
                "The app's messages are still being sent."
            );
        }
    }
}
