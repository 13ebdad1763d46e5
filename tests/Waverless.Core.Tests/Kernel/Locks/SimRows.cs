using Waverless.Invocations;
using Waverless.Simulation;

namespace Waverless.Locks;

/// <summary>Locks outside the node that a run holds until it ends, like the rows of a database.</summary>
internal sealed class SimRows(Sim sim)
{
    private readonly Dictionary<string, List<InvocationRun>> _queues = [];

    public async Task LockAsync(InvocationRun run, string row)
    {
        _queues.TryAdd(row, []);
        var (queue, deadlocks) = (_queues[row], run.Contention.Deadlocks);
        queue.RemoveAll(other => other.HasEnded);
        queue.Add(run);
        var wait = new RowWait(run, queue);
        deadlocks.Begin(wait);
        while (wait is { IsGranted: false, Deadlock: null } && !run.HasEnded)
        {
            await sim.DelayAsync(20);
            if (queue.Find(other => !other.HasEnded && other != wait.Holder) == run)
            {
                deadlocks.ResolveByReruns();
            }
        }

        deadlocks.End(wait, wait.IsGranted);
        if (wait.Deadlock is { } deadlock)
        {
            throw wait.RunsAgain
                ? run.EnsureTransaction().MarkConflicted()
                : new(InvocationStatus.Deadlock, deadlock);
        }
    }

    private sealed class RowWait(InvocationRun run, List<InvocationRun> queue)
        : BlockedInvocation(run.Strand, null)
    {
        public InvocationRun? Holder => queue.Find(other => !other.HasEnded);

        public override bool IsExternal => true;

        public override bool CanGiveWay => true;

        public override bool IsGranted => Holder == run;

        public override IStrand? FindBlocker(BlockedSet blocked) =>
            Holder?.Strand is { } holder && blocked.Contains(holder) ? holder : null;

        public override string Describe() => $"'{Waiter.Address}' waits for a row";
    }
}
