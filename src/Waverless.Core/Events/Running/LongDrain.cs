using Waverless.Concurrency;

namespace Waverless.Events;

/// <summary>Work item that runs the next events of a long-running function on a guest thread.</summary>
internal sealed class LongDrain(FunctionLane lane, LaneDispatcher dispatcher) : IThreadWork
{
    public void Run()
    {
        bool more;
        try
        {
            more = dispatcher.DrainTurn(lane);
        }
        finally
        {
            dispatcher.EndLongDrain();
        }

        if (more)
        {
            dispatcher.Start(lane);
        }
    }
}
