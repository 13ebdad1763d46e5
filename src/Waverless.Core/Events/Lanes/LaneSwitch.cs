using Waverless.Concurrency;

namespace Waverless.Events;

/// <summary>Runs the events of lanes.</summary>
internal interface ILaneDispatcher
{
    /// <summary>Starts to run the waiting events of a function.</summary>
    void Start(FunctionQueue queue);
}

/// <summary>
/// Passes lanes with waiting events to the dispatcher. No event starts before <see cref="Begin"/>,
/// after <see cref="End"/>, while triggers are paused, or when the node is stopping.
/// </summary>
/// <remarks>
/// Breaks a circular dependency: commits create events, events run functions, and functions commit.
/// The lanes are therefore created first, and <see cref="Begin"/> supplies the dispatcher later.
/// </remarks>
internal sealed class LaneSwitch(BackgroundTasks tasks)
{
    private volatile ILaneDispatcher? _dispatcher;
    private volatile bool _isPaused;
    private volatile bool _hasEnded;

    /// <summary>Whether triggers are paused.</summary>
    public bool IsPaused
    {
        get => _isPaused;
        set => _isPaused = value;
    }

    /// <summary>Whether events are currently prevented from starting.</summary>
    public bool IsHeld => tasks.IsStopping || _hasEnded || _isPaused || _dispatcher is null;

    /// <summary>Allows events to start.</summary>
    public void Begin(ILaneDispatcher dispatcher) => _dispatcher = dispatcher;

    /// <summary>Prevents further events from starting in this process.</summary>
    public void End() => _hasEnded = true;

    /// <summary>Starts a drain. Call this only if <see cref="IsHeld"/> was false.</summary>
    public void Start(FunctionQueue queue) => _dispatcher!.Start(queue);
}
