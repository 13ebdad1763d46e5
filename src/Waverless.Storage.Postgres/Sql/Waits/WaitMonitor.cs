using System.Data;
using System.Diagnostics;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Locks;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>
/// Asks the server which functions wait for locks, and adds these waits and those for connections to the
/// node's <see cref="DeadlockDetector"/>. Runs only while functions have connections.
/// </summary>
internal sealed class WaitMonitor(
    PostgresConnections node,
    ConnectionShares shares,
    TransactionMarks marks,
    BackgroundHealth health
) : IDisposable
{
    /// <summary>The interval is shorter after a deadlock, which the next waiter often repeats.</summary>
    private const int IntervalMs = 200;

    private static readonly TimeSpan LostCheckInterval = TimeSpan.FromSeconds(1);

    private readonly ServerProcesses _server = new(node, marks);
    private readonly Dictionary<ConnectionSlot, BlockedInvocation> _waits = [];
    private Dictionary<(int, string), long> _blocksSince = [];
    private long _lostCheckedAt;
    private bool _hasLostNode;
    private bool _isRunning;
    private volatile bool _isDisposed;

    /// <summary>Called after a slot was requested.</summary>
    public void Start()
    {
        if (!Interlocked.Exchange(ref _isRunning, true))
        {
            using var detached = ExecutionContext.SuppressFlow();
            health.Observe(Task.Run(RunAsync), "the waits of SQL");
        }
    }

    /// <summary>Called after this node has removed a node that stopped responding.</summary>
    public void EndLostTransactions()
    {
        Volatile.Write(ref _hasLostNode, true);
        Start();
    }

    public void Dispose() => _isDisposed = true;

    private static ConnectionSlot? SlotOf(ServerProcess process, List<ConnectionSlot> held) =>
        held.Find(slot =>
            slot is { HasEnded: false, Run: not null }
            && (slot.ProcessId == 0 ? slot.Label == process.Name : slot.ProcessId == process.Id)
        );

    private async Task RunAsync()
    {
        try
        {
            var delay = IntervalMs;
            do
            {
                await Task.Delay(delay);
                delay = await TryCheckAsync(delay)
                    ? 1
                    : Math.Min(delay + (delay / 4) + 1, IntervalMs);
            } while (!_isDisposed && (shares.HeldCount > 0 || _waits.Count > 0));
        }
        finally
        {
            Replace([]);
            ReportBlocking(null);
            Interlocked.Exchange(ref _isRunning, false);
        }

        if (!_isDisposed && (shares.HeldCount > 0 || _hasLostNode))
        {
            Start();
        }
    }

    private async Task<bool> TryCheckAsync(int ageMs)
    {
        try
        {
            var hasResolved = !_isDisposed && await CheckAsync(ageMs);
            health.Clear(PostgresWork.LockWatch, "the database");
            return hasResolved;
        }
        catch (Exception e) when (e is StorageException || _isDisposed)
        {
            Replace([]);
            health.Fail(PostgresWork.LockWatch, "the database", e.Message);
            return false;
        }
    }

    /// <summary>Returns whether a deadlock was resolved.</summary>
    private async Task<bool> CheckAsync(int ageMs)
    {
        bool IsOld(ConnectionSlot slot) =>
            slot.Run is not null
            && Stopwatch.GetElapsedTime(slot.RequestedAt).TotalMilliseconds >= ageMs;

        var (held, queued) = shares.Read();
        var found = queued
            .Concat(held)
            .Where(slot => slot.Connection is null && IsOld(slot))
            .ToDictionary(
                slot => slot,
                slot => _waits.GetValueOrDefault(slot) ?? new BlockedByConnection(slot, shares)
            );
        var left = held.FindAll(slot => slot.Termination is not null);
        var isDue = held.Exists(slot =>
            (IsOld(slot) && ConnectionSlot.IsBusy(slot.Connection))
            || slot.IsAbandoned
            || Stopwatch.GetElapsedTime(slot.RequestedAt) >= RowHolder.StallDelay
        );
        var all = isDue ? await _server.ReadAsync(default) : [];
        var holders = AddRowWaits(all, held, found);
        Replace(found);
        var hasResolved = await ResolveAsync();
        foreach (var process in all.Values)
        {
            // NOWAIT and SKIP LOCKED never wait, so the deadline also ends a transaction.
            if (
                SlotOf(process, held) is { IsAbandoned: true, Run: { } run } slot
                && (
                    left.Contains(slot)
                    || run.Call.Deadline.Remaining(run.Time) == TimeSpan.Zero
                    || holders.Exists(holder => holder.Process == process)
                )
            )
            {
                await _server.EndAsync(process, default);
            }
        }

        // An open reader does not notice the end of its process.
        left.FindAll(slot => !ConnectionSlot.IsBusy(slot.Connection, ConnectionState.Executing))
            .ForEach(slot => slot.Termination!.TrySetResult());
        await EndLostAsync(holders);
        return hasResolved;
    }

    /// <summary>Returns all transactions that block others.</summary>
    private List<RowHolder> AddRowWaits(
        Dictionary<int, ServerProcess> all,
        List<ConnectionSlot> held,
        Dictionary<ConnectionSlot, BlockedInvocation> found
    )
    {
        var now = Stopwatch.GetTimestamp();
        var waits = (
            from process in all.Values
            let roots = process
                .FindRoots(all)
                .Select(root => new RowHolder(
                    root,
                    SlotOf(root, held),
                    marks.Parse(root),
                    _blocksSince.GetValueOrDefault((root.Id, root.Transaction), now)
                ))
                .ToArray()
            where roots.Length > 0
            select (Process: process, Slot: SlotOf(process, held), Holders: roots)
        ).ToList();
        RowHolder[] ofOthers =
        [
            .. waits.Where(wait => wait.Slot is null).SelectMany(wait => wait.Holders).Distinct(),
        ];
        foreach (var (process, slot, roots) in waits.Where(wait => wait.Slot is not null))
        {
            var wait =
                _waits.GetValueOrDefault(slot!) as BlockedByRows
                ?? new(slot!, process) { Holders = roots };
            wait.Holders = roots;
            wait.Suspects = Array.Exists(roots, root => root.IsOfOtherNode) ? ofOthers : [];
            found[slot!] = wait;
        }

        var holders = waits
            .SelectMany(wait => wait.Holders)
            .DistinctBy(holder => holder.Process.Id)
            .ToList();
        ReportBlocking(
            Array.Find(ofOthers, holder => holder is { Slot: not null, IsStalling: true })
        );
        _blocksSince =
            all.Count == 0
                ? _blocksSince
                : holders.ToDictionary(
                    holder => (holder.Process.Id, holder.Process.Transaction),
                    holder => holder.BlocksSince
                );
        return holders;
    }

    private void ReportBlocking(RowHolder? holder) =>
        health.Report(
            WorkKind.Progress,
            "the database",
            holder is null ? null : $"another connection waits for a lock that {holder} holds"
        );

    private void Replace(Dictionary<ConnectionSlot, BlockedInvocation> found)
    {
        foreach (var (slot, _) in _waits.Except(found).ToList())
        {
            Remove(slot);
        }

        foreach (var (slot, wait) in found)
        {
            if (_waits.TryAdd(slot, wait))
            {
                slot.Run!.Contention.Deadlocks.Begin(wait);
            }
            else if (wait.Checks > 0)
            {
                // Even without a cycle, a long wait must not delay all commits of the partition.
                slot.Run!.ReleaseCommitRight();
            }
        }
    }

    private void Remove(ConnectionSlot slot)
    {
        _waits.Remove(slot, out var wait);
        slot.Run!.Contention.Deadlocks.End(wait, isGranted: true);
    }

    private async Task<bool> ResolveAsync()
    {
        if (_waits.Keys.FirstOrDefault()?.Run!.Contention is not { } contention)
        {
            return false;
        }

        var hasResolved = contention.Deadlocks.ResolveByReruns();
        var blocked = _waits.Where(one => one.Value is BlockedByRows).ToList();
        foreach (var (slot, wait) in blocked.Where(one => one.Value.Deadlock is not null))
        {
            await _server.CancelAsync(((BlockedByRows)wait).Process, default);
            Remove(slot);
        }

        return hasResolved;
    }

    private async Task EndLostAsync(List<RowHolder> holders)
    {
        // A pooler can pass on a lost node's statements long after the removal.
        var isSuspect = holders.Exists(holder =>
            holder.IsOfOtherNode
            && Stopwatch.GetElapsedTime(Math.Max(holder.BlocksSince, _lostCheckedAt))
                >= LostCheckInterval
        );
        if (!Interlocked.Exchange(ref _hasLostNode, false) && !isSuspect)
        {
            return;
        }

        _lostCheckedAt = Stopwatch.GetTimestamp();
        try
        {
            await _server.EndLostAsync(default);
            health.Clear(PostgresWork.LockWatch, "lost nodes");
        }
        catch (StorageException e)
        {
            // The lost node can have another role. The waits for its locks must stay visible.
            health.Fail(PostgresWork.LockWatch, "lost nodes", e.Message);
        }
    }
}
