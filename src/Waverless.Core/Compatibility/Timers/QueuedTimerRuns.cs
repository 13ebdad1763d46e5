using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Timers;

namespace Waverless.Compatibility;

/// <summary>Queues every occurrence of a timer, and keeps its events if the timer changes.</summary>
internal sealed class QueuedTimerRuns(EventQueues queues, TrapWarnings traps) : ITimerRuns
{
    public bool AwaitsPrevious(PartitionId partition, byte[] key, TimerRecord timer)
    {
        if (
            timer.When.At is null
            && traps.IsWatched(nameof(Behaviors.StrictTimers))
            && queues.HasTimer(partition, timer.Function, new KvKey(key))
        )
        {
            traps.Report(
                nameof(Behaviors.StrictTimers),
                $"A timer of '{partition.App}/{timer.Function}' queues up behind its previous run."
            );
        }

        return false;
    }

    public int FiringsMax(TimerRecord timer, DeployedFunction? function, int room) => room;

    public byte[] OverlapKeyOf(byte[] key, long momentMs) => [];

    public void OnLastFiring(
        Commit commit,
        CatalogSnapshot catalog,
        PartitionId partition,
        TimerRecord timer
    ) { }

    public void OnReplaced(Commit commit, string app, ReadOnlySpan<byte> key) { }
}
