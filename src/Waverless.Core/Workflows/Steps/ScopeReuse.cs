using System.Collections.Concurrent;

namespace Waverless.Workflows;

/// <summary>Prepares the services of a scope for the next turn of its workflow. Thread-safe.</summary>
internal sealed class ScopeReuse
{
    private readonly ConcurrentStack<Func<bool>> _resets = new();

    /// <summary>Raised when the last running step has returned. An exception fails that step.</summary>
    public event Action? StepsReturned;

    public void OnStepsReturned() => StepsReturned?.Invoke();

    /// <summary>Adds code that runs after each turn, and returns whether its service can stay.</summary>
    public void Add(Func<bool> tryReset) => _resets.Push(tryReset);

    /// <summary>Records that the scope has a service that ends with its step.</summary>
    public void Forbid() => Add(static () => false);

    /// <summary>Returns whether the scope can serve another turn.</summary>
    public bool TryReset() => _resets.All(tryReset => tryReset());
}
