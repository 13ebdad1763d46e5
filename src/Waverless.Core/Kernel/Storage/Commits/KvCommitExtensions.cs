using Waverless.Concurrency;

namespace Waverless.Kv;

/// <summary>Extension methods for the results of writes.</summary>
public static class KvCommitExtensions
{
    /// <summary>Waits for a write, and throws unless the write took effect.</summary>
    /// <param name="write">The write, for example <c>store.CommitAsync(batch)</c>.</param>
    /// <param name="ct">Ends the wait. The write can still take effect.</param>
    /// <exception cref="KvWriteException">The write was refused, or its result is unknown.</exception>
    public static ValueTask<CommitResult> EnsureCommittedAsync(
        this in ValueTask<CommitResult> write,
        CancellationToken ct = default
    ) => CheckAsync(write, ct);

    private static async ValueTask<CommitResult> CheckAsync(
        ValueTask<CommitResult> write,
        CancellationToken ct
    )
    {
        CallerContext.Leave();
        var result = ct.CanBeCanceled ? await write.AsTask().OrCancelledAsync(ct) : await write;
        return result.IsCommitted ? result : throw new KvWriteException(result);
    }
}
