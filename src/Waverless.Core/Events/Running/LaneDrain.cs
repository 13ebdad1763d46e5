using Waverless.Concurrency;

namespace Waverless.Events;

/// <summary>
/// Runs a function's queued events on a guest thread. After a limited number of events, this work item
/// is queued again, so that other work can use the thread.
/// </summary>
internal sealed class LaneDrain(FunctionLane lane, LaneDispatcher dispatcher) : IThreadWork
{
    public void Run()
    {
        while (dispatcher.DrainTurn(lane))
        {
            if (dispatcher.TryQueue(this))
            {
                return;
            }
        }
    }
}
