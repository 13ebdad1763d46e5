using System.Collections.Concurrent;

namespace Waverless.Workflows;

/// <summary>Prepares the services of a scope for the next turn of its workflow. Thread-safe.</summary>
internal sealed class ScopeReuse
{
    private readonly ConcurrentStack<Func<bool>> _resets = new();

    /// <summary>Raised in a step, for the services of its workflow. An exception fails the step.</summary>
    public event Action<StepMoment>? StepsChanged;

    public void OnSteps(StepMoment moment) => StepsChanged?.Invoke(moment);

    /// <summary>Adds code that runs after each turn, and returns whether its service can stay.</summary>
    public void Add(Func<bool> tryReset) => _resets.Push(tryReset);

    /// <summary>Records that the scope has a service that ends with its step.</summary>
    public void Forbid() => Add(static () => false);

    /// <summary>Returns whether the scope can serve another turn.</summary>
    public bool TryReset() => _resets.All(tryReset => tryReset());
}

internal enum StepMoment
{
    /// <summary>A step starts while no other is running.</summary>
    FirstStarting,

    /// <summary>A step has returned while others are running.</summary>
    OneReturned,

    /// <summary>No step is running any more, and at least one has returned.</summary>
    LastEnded,
}
