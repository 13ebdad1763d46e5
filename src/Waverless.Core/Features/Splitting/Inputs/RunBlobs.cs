using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>Writes the blobs of runs, outside of any transaction.</summary>
internal static class RunBlobs
{
    /// <summary>Returns whether a later attempt can succeed.</summary>
    public static bool IsTemporary(this InvocationRefusedException refused) =>
        refused.Status
            is InvocationStatus.Unavailable
                or InvocationStatus.Overloaded
                or InvocationStatus.NodeLost
                or InvocationStatus.StorageFailed;

    /// <summary>Writes and commits a blob, and repeats both while its partition is unavailable.</summary>
    /// <returns>The result of <paramref name="commit"/>.</returns>
    /// <exception cref="InvocationRefusedException">The store has failed.</exception>
    public static async ValueTask<bool> TryCommitBlobAsync(
        this RunStore store,
        KvKey key,
        ReadOnlyMemory<byte> content,
        Func<KvBlob, ValueTask<bool>> commit,
        CancellationToken ct
    )
    {
        var isCommitted = false;
        var poll = new Poll(store.Delays, RunStore.RetryDelays)
        {
            Timeout = RunStore.CommitTimeout,
        };
        var last = await poll.RepeatAsync(TryAsync, failure => failure?.IsTemporary() != true, ct);
        return last is null ? isCommitted : throw last;

        async ValueTask<InvocationRefusedException?> TryAsync()
        {
            try
            {
                await using var writer = await store.Keys.OpenBlobWriteAsync(key, ct);
                await writer.WriteAsync(content, ct);
                isCommitted = await commit(await writer.CompleteAsync(ct));
                return null;
            }
            catch (KvWriteException lost) when (lost.Result.Status == CommitStatus.ConditionFailed)
            {
                return new(
                    InvocationStatus.Unavailable,
                    $"The blob '{key}' was dropped unfinished."
                );
            }
            catch (KvWriteException failure)
            {
                return CommitFailures.ToException(failure.Result, failure.Message);
            }
            catch (StorageException failure)
            {
                return CommitFailures.ToException(failure);
            }
            catch (InvocationRefusedException refused)
            {
                return refused;
            }
        }
    }
}
