using System.Buffers;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Transactions;

/// <summary>
/// Makes the calls of an atomic function to other functions. If the function runs again, calls with
/// a recorded result are not repeated.
/// </summary>
internal sealed class CallRecorder(FunctionRunner runner, Invocation caller, CallLog log)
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
        string? idempotencyKey,
        TraceRef trace,
        Turn? turn,
        CancellationToken ct
    )
    {
        var ordinal = log.Next();
        var read = await PayloadReader.ReadAsync(payload, BodyMaxOf(callee), ct);
        if (read.Refusal is { } refusal)
        {
            return refusal;
        }

        var hash = CallLog.HashOf(callee, read.Payload);
        if ((log.Find(ordinal) ?? await StoredAsync(ordinal, ct)) is { } known)
        {
            log.Demand(ordinal, callee, hash, known);
            log.Keep(ordinal, known);
            if (known.Answer is { } answer)
            {
                return answer;
            }
        }

        // Give up the exclusive right to commit to the partition before the call. The called function
        // may be atomic too, and could otherwise not commit.
        turn?.Dispose();
        var slot = log.IsDurable ? SlotOf(ordinal, hash) : null;
        var result = await runner.Invoker.CallAsync(
            Caller.Of(caller),
            callee,
            read.Payload,
            idempotencyKey,
            trace,
            slot,
            ct
        );
        if (result.IsCompleted)
        {
            await KeepAsync(ordinal, hash, slot, result);
        }

        return result;
    }

    private AnswerSlot SlotOf(int ordinal, byte[] hash)
    {
        var deadline = runner.Time.GetUtcNow().AddHours(TransactionLimits.AnswerHours);
        var deadlineMs = deadline.ToUnixTimeMilliseconds();
        return new AnswerSlot(caller.Home, log.KeyOf(ordinal), hash, deadlineMs);
    }

    private async ValueTask<RecordedCall?> StoredAsync(int ordinal, CancellationToken ct)
    {
        if (!log.IsDurable)
        {
            return null;
        }

        var into = new ArrayBufferWriter<byte>();
        var key = new KvKey(log.KeyOf(ordinal));
        var read = await runner.Commits.Engine.GetAsync(
            caller.Home,
            key,
            ReadOptions.System,
            into,
            ct
        );
        return read.Found && RecordedCall.Decode(into.WrittenSpan) is { } call
            ? call with
            {
                DeadlineMs = read.DeadlineMs,
            }
            : null;
    }

    private async ValueTask KeepAsync(
        int ordinal,
        byte[] hash,
        AnswerSlot? slot,
        InvocationResult result
    )
    {
        var call = RecordedCall.Of(hash, result) with { DeadlineMs = slot?.DeadlineMs ?? 0 };
        log.Keep(ordinal, call);
        if (slot is null or { IsRecorded: true })
        {
            return;
        }

        var commit = new Commit();
        slot.AppendTo(commit, result);
        var committed = await runner.Commits.CommitAsync(
            caller.Home.App,
            caller.Home,
            commit,
            default,
            CancellationToken.None
        );
        if (!committed.IsCommitted)
        {
            throw new InvocationRefusedException(
                CommitFailures.StatusOf(committed),
                $"The result of a call by '{caller.Address}' could not be recorded: "
                    + (committed.Reason ?? "the store did not respond.")
            );
        }
    }

    private long BodyMaxOf(FunctionAddress callee) =>
        runner.Commits.Catalog.TryFind(callee.App, callee.Function, out var function)
            ? function.Manifest.Limits.Body
            : FunctionLimits.BodyDefault;
}
