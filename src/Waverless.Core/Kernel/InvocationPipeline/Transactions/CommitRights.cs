using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Locks;

namespace Waverless.Transactions;

/// <summary>
/// Manages each partition's commit right: a lock that a run of an atomic function takes after too
/// many conflicts.
/// </summary>
/// <remarks>
/// While a run holds the right, the commits of other atomic functions wait in order. To prevent
/// deadlocks, a run must release the right before any other wait (see <see cref="CommitRight"/>).
/// </remarks>
internal sealed class CommitRights(DeadlockDetector deadlocks)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<PartitionId, LinkedList<Waiter>> _queues = [];
    private int _queueCount;

    /// <summary>Waits for the commit right of a partition.</summary>
    /// <exception cref="OperationCanceledException">
    /// The token was cancelled while waiting.
    /// </exception>
    public async ValueTask<CommitRight> EnterAsync(Invocation call, CancellationToken ct)
    {
        var waiter = Join(call, wantsRight: true);
        await WaitAsync(waiter, ct);
        return waiter.Right = new CommitRight(this, waiter);
    }

    /// <summary>
    /// Number of partitions in which a run holds the commit right or waits for it.
    /// </summary>
    public int Count => Volatile.Read(ref _queueCount);

    /// <summary>Whether no run holds a commit right or waits for one.</summary>
    public bool IsEmpty => Count == 0;

    /// <summary>
    /// Returns whether any run holds or waits for a partition's commit right, which blocks the
    /// commits of other atomic functions.
    /// </summary>
    public bool IsTaken(PartitionId partition)
    {
        lock (_lock)
        {
            return _queues.ContainsKey(partition);
        }
    }

    /// <summary>Waits until earlier runs have released the commit right of a partition.</summary>
    /// <exception cref="OperationCanceledException">
    /// The token was cancelled while waiting.
    /// </exception>
    public async ValueTask WaitUntilFreeAsync(Invocation call, CancellationToken ct)
    {
        Waiter waiter;
        lock (_lock)
        {
            if (!_queues.ContainsKey(call.Home))
            {
                return;
            }

            waiter = Join(call, wantsRight: false);
        }

        await WaitAsync(waiter, ct);
        Leave(waiter);
    }

    /// <summary>Returns the holder for which a run waits. Null if there is none.</summary>
    internal Waiter? FindHolder(Waiter waiter)
    {
        lock (_lock)
        {
            return waiter.Node?.List!.First!.Value is { Right: not null } first && first != waiter
                ? first
                : null;
        }
    }

    /// <summary>Releases a right or cancels a wait.</summary>
    internal void Leave(Waiter waiter)
    {
        lock (_lock)
        {
            if (waiter.Node is not { } node)
            {
                return;
            }

            waiter.Node = null;
            var line = node.List!;
            line.Remove(node);
            if (line.Count == 0)
            {
                _queues.Remove(waiter.Partition);
                Volatile.Write(ref _queueCount, _queues.Count);
                return;
            }

            Admit(line);
        }
    }

    private async ValueTask WaitAsync(Waiter waiter, CancellationToken ct)
    {
        await using var registration = ct.UnsafeRegister(
            static (state, token) => ((Waiter)state!).TrySetCanceled(token),
            waiter
        );
        var blocked = waiter.Task.IsCompleted ? null : new BlockedByCommitRight(waiter, this);
        deadlocks.Begin(blocked);
        try
        {
            // The registration above handles cancellation. Task.WaitAsync is not used, because it
            // would resume on the thread pool instead of the invocation's scheduler.
            await waiter.Task;
        }
        catch
        {
            Leave(waiter);
            throw;
        }
        finally
        {
            deadlocks.End(blocked, waiter.Task.IsCompletedSuccessfully);
        }
    }

    private Waiter Join(Invocation call, bool wantsRight)
    {
        lock (_lock)
        {
            if (!_queues.TryGetValue(call.Home, out var line))
            {
                _queues[call.Home] = line = new LinkedList<Waiter>();
                Volatile.Write(ref _queueCount, _queues.Count);
            }

            var waiter = new Waiter(call, wantsRight);
            waiter.Node = line.AddLast(waiter);
            Admit(line);
            return waiter;
        }
    }

    /// <summary>
    /// Resumes the waiters that may continue. If the head of the queue wants the commit right, only
    /// that waiter resumes. Otherwise, waiters resume in order, stopping before the first one that
    /// wants the right.
    /// </summary>
    private static void Admit(LinkedList<Waiter> line)
    {
        for (var node = line.First; node is not null; node = node.Next)
        {
            if (node.Value.WantsRight)
            {
                if (node == line.First)
                {
                    node.Value.TrySetResult();
                }

                return;
            }

            node.Value.TrySetResult();
        }
    }

    /// <summary>A run that holds a partition's commit right or waits in that partition's queue.</summary>
    internal sealed class Waiter(Invocation call, bool wantsRight)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public Invocation Call => call;

        public PartitionId Partition { get; } = call.Home;

        /// <summary>Null until the run holds the right.</summary>
        public CommitRight? Right { get; set; }

        public bool WantsRight => wantsRight;

        public LinkedListNode<Waiter>? Node { get; set; }
    }
}
