using Waverless.Diagnostics;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Storage.Apply;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Logs;

/// <summary>
/// Lets the database transactions of a partition commit concurrently. The partition's sequencer
/// serializes the calls.
/// </summary>
/// <remarks>
/// A commit is checked, gets a ticket, and is staged in its transaction. Staged commits are applied in
/// ticket order, which agrees with the order of their row locks. Until then, commits that overlap them
/// are blocked, so the check stays valid. A transaction with a ticket never waits for a blocked commit
/// without a timeout, which rules out deadlocks.
/// </remarks>
internal sealed class Reservations(
    EngineContext context,
    Partition partition,
    CommitApplier applier,
    RecordBatch batch
)
{
    /// <summary>
    /// Number of commits that can pass a blocked commit. Further commits wait, because they would push
    /// its id out of the <see cref="CommandWindow"/>.
    /// </summary>
    public const int OvertakesMax = 500;

    private readonly Queue<Reservation> _reserved = new();
    private readonly List<PendingCommit> _blocked = [];

    // Whether a blocked commit needs all reservations to end. New ones would starve that commit.
    private bool _isDraining;
    private long _tickets;
    private Task? _lastSent;

    /// <summary>Number of reserved and blocked commits. They count as waiting commits.</summary>
    public int Count => _reserved.Count + _blocked.Count;

    /// <summary>Whether the oldest reservation has ended.</summary>
    public bool HasReady => _reserved.TryPeek(out var oldest) && oldest.HasEnded;

    private PartitionLog Log => partition.Log!;

    /// <summary>Begins a group with the commits that are staged, followed by the blocked ones.</summary>
    public void TakeReady(List<PendingCommit> group)
    {
        if (!HasReady)
        {
            return;
        }

        while (HasReady)
        {
            if (_reserved.Dequeue().Pending is { IsStaged: true } staged)
            {
                group.Add(staged);
            }
        }

        group.AddRange(_blocked);
        _blocked.Clear();
        _isDraining = false;
    }

    /// <summary>Applies a commit. Returns null if the commit is reserved or blocked instead.</summary>
    /// <param name="state">State of the partition.</param>
    /// <param name="pending">The commit. If it needs its transaction, the batch must be empty.</param>
    /// <param name="isAlone">Whether the group has no other commit.</param>
    public ApplyDecision? Apply(PartitionState state, PendingCommit pending, bool isAlone)
    {
        var commit = pending.Commit;
        if (
            pending.Footprint is not null
            && batch.Count > 0
            && batch.Bytes > context.Limits.GroupBytesMax
        )
        {
            return new ApplyDecision(ApplyOutcome.WriteGroupFirst, default);
        }

        if (pending.IsStaged)
        {
            return applier.Apply(state, commit, pending.Skipped, ApplyMode.Staged);
        }

        var stages = commit.Transaction is not null && ShouldStage(state, pending, isAlone);
        if (Count > 0 && IsBlocked(state, pending, stages))
        {
            pending.BlockedAt ??= state.LastRevision;
            _blocked.Add(pending);
            return null;
        }

        var mode = stages ? ApplyMode.Check : ApplyMode.Whole;
        var decision = applier.Apply(state, commit, pending.Skipped, mode);
        if (!stages || decision.Outcome != ApplyOutcome.Applied)
        {
            return decision;
        }

        Reserve(state, pending);
        return null;
    }

    private static CommitFootprint FootprintOf(PendingCommit pending) =>
        pending.Footprint ??= new CommitFootprint(pending.Commit);

    /// <summary>Returns false if the transaction must write the log entry itself.</summary>
    private bool ShouldStage(PartitionState state, PendingCommit pending, bool isAlone)
    {
        // Staging costs a second flush, which gains nothing in an idle partition.
        var isIdle = isAlone && Count == 0 && partition.Queue!.IsConfirmed(out _);
        return Log.CanStage
            && !(isIdle && pending.Commit.Transaction!.IsChecked)
            && context.Health == StorageHealth.Serving
            && StoreClock.Next(state.StoreTimeMs, pending.Commit.StoreTimeMs) >= state.StoreTimeMs
            && FootprintOf(pending).CanStage;
    }

    private bool IsBlocked(PartitionState state, PendingCommit pending, bool stages)
    {
        var own = FootprintOf(pending);
        if (pending.NeedsTransaction && (_isDraining || !stages))
        {
            return _isDraining = true;
        }

        if (_blocked is [var oldest, ..] && state.LastRevision - oldest.BlockedAt >= OvertakesMax)
        {
            return true;
        }

        var growth = default(Growth);
        foreach (var reservation in _reserved)
        {
            // A commit with a later ticket is applied later, so it cannot invalidate the reservation.
            var earlier = reservation.Pending.Footprint!;
            if (stages ? own.IsDecidedBy(earlier) : own.Overlaps(earlier))
            {
                return true;
            }

            growth += earlier.Growth;
        }

        if (own.SetsFence || own.IsNearLimit(state, growth))
        {
            return _isDraining = true;
        }

        return _blocked.Exists(earlier => own.Overlaps(earlier.Footprint!));
    }

    private void Reserve(PartitionState state, PendingCommit pending)
    {
        var (commit, queue) = (pending.Commit, partition.Queue!);
        commit.Restamp(StoreClock.Next(state.StoreTimeMs, commit.StoreTimeMs));
        pending.Ticket = Log.FirstTicket + _tickets++;

        // The commit must not become durable before the commits on which it depends.
        TaskCompletionSource<WriteOutcome>? confirmed = null;
        var isIndependent =
            commit.Transaction!.IsIndependent
            && pending.Footprint!.DependsOn <= partition.Progress.Last;
        if (!isIndependent && !queue.IsConfirmed(out _))
        {
            confirmed = new(TaskCreationOptions.RunContinuationsAsynchronously);
            queue.Add(new LoggedGroup([], state.LastRevision, state) { Settled = confirmed });
        }

        var reservation = new Reservation(pending);
        var preceding = Order(reservation);
        _reserved.Enqueue(reservation);
        Log.Observe(StageAsync(reservation, confirmed?.Task, preceding));
    }

    /// <summary>Returns what must precede a commit, so that rows are changed in ticket order.</summary>
    /// <remarks>
    /// Queued statements lock their rows after they get a ticket. They reach the log in ticket order, and a
    /// later transaction keeps its locks until they have committed or given up.
    /// </remarks>
    private Task Order(Reservation reservation)
    {
        if (reservation.Pending.Footprint!.DependsOn != ulong.MaxValue)
        {
            // The commit only completes its events, so its place has no effect.
            return Task.CompletedTask;
        }

        if (reservation.Pending.Commit.Transaction!.IsQueued)
        {
            (reservation.Sent, reservation.Ended) = (new(), new());
            (var earlier, _lastSent) = (_lastSent, reservation.Sent.Task);
            return earlier ?? Task.CompletedTask;
        }

        return _lastSent is null
            ? Task.CompletedTask
            : Task.WhenAll(_reserved.Select(one => one.Ended?.Task).OfType<Task>());
    }

    private async Task StageAsync(
        Reservation reservation,
        Task<WriteOutcome>? confirmed,
        Task preceding
    )
    {
        var (pending, within) = (reservation.Pending, reservation.Pending.Commit.Transaction!);
        var isDurable = confirmed is null || (await confirmed.ConfigureAwait(false)).IsWritten;

        // Yields, so that the sequencer does not write to the transaction's socket.
        await preceding.ConfigureAwait(
            within.IsQueued ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.ForceYielding
        );
        Failpoints.Hit(Failpoint.StagedReserved);
        var staging =
            isDurable && !Log.IsLost
                ? Log.StageAsync(
                    new StagedCommit(pending.Ticket, pending.Commit.Encoded.ToArray()),
                    within
                )
                : new(Log.Unavailable());
        reservation.Sent?.SetResult();
        var outcome = await staging.ConfigureAwait(false);
        pending.IsStaged = outcome.IsWritten;
        if (outcome.IsWritten)
        {
            Failpoints.Hit(Failpoint.StagedCommitted);
        }
        else
        {
            pending.Complete(
                new CommitResult(outcome.Status, default, -1, outcome.Rejection, outcome.Reason)
            );
        }

        reservation.End();
        partition.Sequencer.Resume();
    }

    private sealed class Reservation(PendingCommit pending)
    {
        private volatile bool _hasEnded;

        public PendingCommit Pending => pending;

        /// <summary>Whether the transaction has committed or failed.</summary>
        public bool HasEnded => _hasEnded;

        /// <summary>Null unless later commits wait for the queued statements of this commit.</summary>
        public TaskCompletionSource? Sent { get; set; }

        /// <inheritdoc cref="Sent"/>
        public TaskCompletionSource? Ended { get; set; }

        public void End()
        {
            _hasEnded = true;
            Ended?.SetResult();
        }
    }
}
