using System.Threading.Tasks.Sources;
using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Logs;

namespace Waverless.Storage.Engine;

/// <summary>A commit that waits in the sequencer's queue, and the task of its caller.</summary>
internal sealed class PendingCommit : IValueTaskSource<CommitResult>
{
    private const int Waiting = 0;
    private const int Taken = 1;
    private const int Cancelled = 2;

    private ManualResetValueTaskSourceCore<CommitResult> _source = new()
    {
        // Continuations must not run on the thread that writes commits, because they would delay
        // other commits.
        RunContinuationsAsynchronously = true,
    };

    private int _phase;
    private CancellationTokenRegistration _registration;

    /// <summary>Creates a pending commit that the token can cancel while it waits.</summary>
    public PendingCommit(Commit commit, CancellationToken ct)
    {
        Commit = commit;
        if (ct.CanBeCanceled)
        {
            _registration = ct.UnsafeRegister(
                static (state, token) => ((PendingCommit)state!).Cancel(token),
                this
            );
        }
    }

    /// <summary>Commit to apply.</summary>
    public Commit Commit { get; }

    /// <summary>Ordinals of the commit's events that were not stored.</summary>
    public SkippedOrdinals Skipped { get; } = new();

    /// <summary>Result of applying the commit. Not set before the commit is applied.</summary>
    public ApplyDecision Decision { get; set; }

    /// <summary>Task for the caller. It may be awaited only once.</summary>
    public ValueTask<CommitResult> Task => new(this, _source.Version);

    /// <summary>
    /// Claims the commit for the next group that is written. Returns false if the caller has
    /// cancelled the commit.
    /// </summary>
    public bool TryTake()
    {
        if (Interlocked.CompareExchange(ref _phase, Taken, Waiting) != Waiting)
        {
            return false;
        }

        _registration.Unregister();
        return true;
    }

    /// <summary>
    /// Whether the commit was added to the shared log's queue. If true, that queue completes the
    /// caller's task.
    /// </summary>
    public bool IsLogged { get; set; }

    /// <summary>Null until the commit is compared with reservations.</summary>
    public CommitFootprint? Footprint { get; set; }

    /// <summary>Revision at which the commit was first blocked. Null if it never was.</summary>
    public ulong? BlockedAt { get; set; }

    /// <summary>Ticket of a reserved commit.</summary>
    public long Ticket { get; set; }

    /// <summary>Whether the commit is durable in its transaction, and must therefore be applied.</summary>
    public bool IsStaged { get; set; }

    /// <summary>Whether the commit belongs to a database transaction that is still open.</summary>
    public bool NeedsTransaction => Commit.Transaction is not null && !IsStaged;

    /// <summary>Whether the caller has received the result.</summary>
    public bool IsCompleted { get; private set; }

    /// <summary>Completes the caller's task with a result.</summary>
    public void Complete(CommitResult result)
    {
        if (IsStaged && !result.IsCommitted)
        {
            // The next load applies the commit. A rejection would make the caller repeat it.
            result = result with
            {
                Status = CommitStatus.Unknown,
                Rejection = CommitRejection.StorageFailed,
                Reason = "storage: the partition was lost before the commit was confirmed",
            };
        }

        IsCompleted = true;
        _source.SetResult(result);
    }

    /// <inheritdoc />
    public CommitResult GetResult(short token) => _source.GetResult(token);

    /// <inheritdoc />
    public ValueTaskSourceStatus GetStatus(short token) => _source.GetStatus(token);

    /// <inheritdoc />
    public void OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _source.OnCompleted(continuation, state, token, flags);

    private void Cancel(CancellationToken ct)
    {
        if (Interlocked.CompareExchange(ref _phase, Cancelled, Waiting) == Waiting)
        {
            _source.SetException(new OperationCanceledException(ct));
        }
    }
}
