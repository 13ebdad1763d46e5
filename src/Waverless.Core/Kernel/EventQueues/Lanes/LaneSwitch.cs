using Waverless.Concurrency;

namespace Waverless.Events;

/// <summary>
/// Decides whether a node starts events. No event starts before <see cref="Begin"/>, after
/// <see cref="End"/>, while triggers are paused, or when the node is stopping.
/// </summary>
internal sealed class LaneSwitch(BackgroundTasks tasks)
{
    private volatile bool _hasBegun;
    private volatile bool _isPaused;
    private volatile bool _hasEnded;

    /// <summary>Whether triggers are paused.</summary>
    public bool IsPaused
    {
        get => _isPaused;
        set => _isPaused = value;
    }

    /// <summary>Whether events are currently prevented from starting.</summary>
    public bool IsHeld => _isPaused || !IsRunning;

    public bool IsRunning => _hasBegun && !_hasEnded && !tasks.IsStopping;

    /// <summary>Allows events to start.</summary>
    public void Begin() => _hasBegun = true;

    /// <summary>Prevents further events from starting in this process.</summary>
    public void End() => _hasEnded = true;
}
