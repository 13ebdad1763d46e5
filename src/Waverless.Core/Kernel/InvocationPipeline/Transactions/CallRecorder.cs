using System.Buffers;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Transactions;

/// <summary>
/// Calls other functions on behalf of an atomic function and records the results. If the atomic
/// function runs again, it gets the recorded results instead of repeating the calls.
/// </summary>
internal sealed class CallRecorder(
    NestedCalls calls,
    CommitPipeline commits,
    PayloadBudget budget,
    Invocation caller,
    CallLog log
)
{
    /// <summary>
    /// Returns the recorded result of a call. If there is none, makes the call and records its
    /// result.
    /// </summary>
    /// <exception cref="InvocationRefusedException">
    /// An earlier run made a different call, or the result could not be recorded.
    /// </exception>
    public async ValueTask<InvocationResult> CallAsync(
        FunctionAddress callee,
        Payload payload,
        string? receiptKey,
        string? partitionKey,
        WorkContext context,
        InvocationRun run,
        CancellationToken ct
    )
    {
        var ordinal = log.Next();
        using var lease = budget.Open(payload);
        if (payload.Reader is not null)
        {
            var read = await PayloadReader.ReadAsync(payload, BodyMaxOf(callee), lease, ct);
            if (read.Rejection is { } refusal)
            {
                return refusal;
            }

            payload = read.Payload;
        }

        var hash = log.Identify(callee, payload, partitionKey ?? run.SelectedTenant);
        var known =
            log.Find(ordinal) ?? (log.IsDurable ? await ReadStoredAsync(ordinal, ct) : null);
        if (known is not null)
        {
            log.EnsureMatches(ordinal, callee, hash, known);
            log.Record(ordinal, known);
            run.Hold(known.Result?.Body.Length ?? 0);
            if (known.Result is { } response)
            {
                return response.WithoutCommit();
            }

            throw new InvocationRefusedException(
                InvocationStatus.TooLarge,
                $"An earlier run of '{caller.Address}' has called '{callee}', and the response was too "
                    + "large to record. The call is not repeated. Return the key of a blob instead."
            );
        }

        // Let other atomic functions commit to the partition during the call. Otherwise a called
        // function that is atomic could not commit.
        run.ReleaseCommitRight();
        run.Locks?.ReleaseClaims();
        await (run.Transaction?.ConfirmAsync() ?? default);
        var slot = log.IsDurable ? SlotOf(ordinal, hash, run.Time) : null;
        var holds = run.Holds;
        holds?.CountCall(1);
        InvocationResult result;
        try
        {
            result = await calls.CallAsync(
                Caller.Of(caller) with
                {
                    PartitionKey = partitionKey,
                },
                callee,
                payload,
                receiptKey,
                context,
                slot,
                showsCommit: true,
                ct
            );
        }
        finally
        {
            holds?.CountCall(-1);
        }

        if (result.IsCompleted)
        {
            // A server error stays in memory: the next attempt calls again, but a conflict repeats no call.
            if (result.IsServerError && slot is { IsRecorded: false })
            {
                slot = null;
            }

            var call = RecordedCall.Of(hash, result, StoredResults.RoomAfter(log.ResultBytes));
            log.Record(ordinal, slot is null ? call : call with { DeadlineMs = slot.DeadlineMs });
            if (slot is { IsRecorded: false })
            {
                await StoreAsync(slot, result, run);
            }

            run.Hold(call.Result?.Body.Length ?? 0);
        }

        return result.WithoutCommit();
    }

    private ResultSlot SlotOf(int ordinal, byte[] hash, TimeProvider time)
    {
        var deadline = time.GetUtcNow().AddHours(TransactionLimits.ResultRetentionHours);
        var deadlineMs = deadline.ToUnixTimeMilliseconds();
        return new ResultSlot(
            caller.Home,
            log.KeyOf(ordinal),
            hash,
            deadlineMs,
            commits.Limits.ResultBytesMax
        );
    }

    private async ValueTask<RecordedCall?> ReadStoredAsync(int ordinal, CancellationToken ct)
    {
        var into = new ArrayBufferWriter<byte>();
        var key = new KvKey(log.KeyOf(ordinal));
        var read = await commits.Engine.GetAsync(caller.Home, key, ReadOptions.System, into, ct);
        return read.Found && RecordedCall.Decode(into.WrittenSpan) is { } call
            ? call with
            {
                DeadlineMs = read.DeadlineMs,
            }
            : null;
    }

    private async ValueTask StoreAsync(ResultSlot slot, InvocationResult result, InvocationRun run)
    {
        var commit = new Commit();
        slot.AppendTo(commit, result);
        run.RequireOpen(commit);
        var committed = await commits.CommitAsync(
            caller.Home.App,
            caller.Home,
            commit,
            default,
            CancellationToken.None
        );
        if (!committed.IsCommitted)
        {
            throw CommitFailures.ToException(
                committed,
                $"The result of a call by '{caller.Address}' could not be recorded: "
                    + (committed.Reason ?? "the store did not respond.")
            );
        }
    }

    private long BodyMaxOf(FunctionAddress callee) =>
        commits.Catalog.TryFind(callee.App, callee.Function, out var function)
            ? function.Manifest.Limits.Body
            : FunctionLimits.BodyDefault;
}
