using Waverless.Concurrency;
using Waverless.Invocations;

namespace Waverless.Simulation.Clusters;

/// <summary>The only processor of a simulated node. Events are held back while it computes.</summary>
internal sealed class SimProcessor(SimLoop loop) : IFunctionThreads
{
    private readonly Queue<TaskCompletionSource> _held = new();
    private readonly Queue<TaskCompletionSource> _waiting = new();
    private int _runs;

    /// <summary>Largest number of invocations that computed or waited for the processor at once.</summary>
    public int Peak { get; private set; }

    /// <summary>Occupies the processor of the node that runs a function.</summary>
    public static Task ComputeAsync(ScriptCall call, double seconds) =>
        ((SimProcessor)((INodeHost)call.Host).Threads!).ComputeAsync(seconds);

    public Task WhenAdmitted() => _runs == 0 ? Task.CompletedTask : WaitIn(_held);

    public WatchedRun CreateRun(CancellationToken ct) => throw new NotSupportedException();

    public void BeginConnectionWait() => throw new NotSupportedException();

    public void EndConnectionWait() => throw new NotSupportedException();

    private static Task WaitIn(Queue<TaskCompletionSource> queue)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        queue.Enqueue(turn);
        return turn.Task;
    }

    private async Task ComputeAsync(double seconds)
    {
        Peak = Math.Max(Peak, ++_runs);
        if (_runs > 1)
        {
            await WaitIn(_waiting);
        }

        await loop.DelayAsync(seconds);
        _runs--;
        if (_waiting.TryDequeue(out var next) || _held.TryDequeue(out next))
        {
            next.SetResult();
            _ = AdmitRestAsync();
        }
    }

    // The admitted drain may have found no event.
    private async Task AdmitRestAsync()
    {
        await loop.DelayAsync(0.001);
        if (_runs == 0 && _held.TryDequeue(out var next))
        {
            next.SetResult();
            await AdmitRestAsync();
        }
    }
}
