using Waverless.Apps;
using Waverless.Concurrency;

namespace Waverless.Workflows;

/// <summary>Owns the service scopes of a node's cached workflows between their turns. Thread-safe.</summary>
internal sealed class KeptScopes(BackgroundTasks tasks) : IPlugin
{
    private readonly HashSet<StepScope> _kept = [];
    private readonly Lock _lock = new();
    private int _disposing;
    private TaskCompletionSource? _stopped;

    /// <summary>Takes a scope from a turn. Returns false if the node has stopped.</summary>
    public bool TryKeep(StepScope scope)
    {
        using var locked = _lock.EnterScope();
        return _stopped is null && _kept.Add(scope);
    }

    /// <summary>Gives a scope back to a turn. Returns false if this node does not keep the scope.</summary>
    public bool TryTake(StepScope scope)
    {
        using var locked = _lock.EnterScope();
        return _kept.Remove(scope);
    }

    /// <summary>Disposes a scope in the background, because the caller can have another tenant.</summary>
    public void Release(StepScope scope)
    {
        using var locked = _lock.EnterScope();
        if (_kept.Remove(scope))
        {
            _disposing++;
            tasks.Start(() => ReleaseAsync(scope));
        }
    }

    /// <summary>Disposes all scopes, and refuses further ones.</summary>
    public Task StopAsync()
    {
        using var locked = _lock.EnterScope();
        _kept.ToList().ForEach(Release);
        _stopped = new();
        return _disposing == 0 ? Task.CompletedTask : _stopped.Task;
    }

    private async Task ReleaseAsync(StepScope scope)
    {
        await scope.ReleaseAsync();
        TaskCompletionSource? stopped;
        lock (_lock)
        {
            stopped = --_disposing == 0 ? _stopped : null;
        }

        stopped?.SetResult();
    }
}
