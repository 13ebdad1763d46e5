using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Transactions;

namespace Waverless.Invocations;

/// <summary>Commits the batches of an invocation, or adds them to its transaction.</summary>
internal readonly struct InvocationWrites(InvocationRun run)
{
    public ValueTask<CommitResult> CommitAsync(KvBatch batch, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(batch);
        return SentStreams.AreIn(batch)
            ? CommitStreamAsync(batch, ct)
            : CommitReceivedAsync(batch, ct);
    }

    /// <summary>Reads the stream of a message, and keeps the bytes until the run has ended.</summary>
    public ValueTask ReceiveAsync(Message message, CancellationToken ct) =>
        message.Options.Content is null
            ? default
            : (run.Find<SentStreams>() ?? run.Attach(new SentStreams())).ReceiveAsync(
                run.Catalog,
                run.Function.Address.App,
                message,
                ct
            );

    private async ValueTask<CommitResult> CommitStreamAsync(KvBatch batch, CancellationToken ct)
    {
        await ReceiveAsync(batch.Messages[0], ct);
        return await CommitReceivedAsync(batch, ct);
    }

    private ValueTask<CommitResult> CommitReceivedAsync(KvBatch batch, CancellationToken ct)
    {
        batch.SubmitBlobs();
        run.CheckLoops?.Invoke(batch);
        batch = run.ToStored(batch);
        return run.Call.Batch is { Current: > 0 } events && run.IsAtomic
            ? CommitLaterEventAsync(events, batch, ct)
            : CommitStoredAsync(batch, ct);
    }

    /// <summary>Splits a batch of events if its earlier events would change the result of a write.</summary>
    private async ValueTask<CommitResult> CommitLaterEventAsync(
        EventBatch events,
        KvBatch batch,
        CancellationToken ct
    )
    {
        if (
            events.IsInEvent
            && run.Transaction is { Writes: var writes }
            && writes.ReplacesEvent(batch.Commit, run.Catalog.TriggersOn(run.Call.Address.App))
        )
        {
            events.TrySplit();
        }

        try
        {
            return await CommitStoredAsync(batch, ct);
        }
        catch (InvocationRefusedException refused)
            when (refused.Status == InvocationStatus.TooLarge)
        {
            events.OnLimitReached();
            throw;
        }
    }

    private ValueTask<CommitResult> CommitStoredAsync(KvBatch batch, CancellationToken ct) =>
        run.Function.Plan.NeedCheck(run.Function.Address.App, batch, run.Call)
            ? CheckAndWriteAsync(batch, ct)
            : WriteAsync(batch, ct);

    private async ValueTask<CommitResult> CheckAndWriteAsync(KvBatch batch, CancellationToken ct)
    {
        var sender = run;
        var function = run.Function;
        var app = run.Function.Address.App;
        var writer = new BatchWriter(app, () => sender.Outgoing().Baggage, function, run.Call);
        foreach (var check in function.Plan.Of<IBatchCheck>())
        {
            if (!check.IsNeeded(app, batch, run.Call))
            {
                continue;
            }

            if (check.ReadsData)
            {
                run.Permissions.Demand(batch.Commit);
            }

            if (await check.FindErrorAsync(batch, writer, ct) is { } error)
            {
                throw new InvocationRefusedException(InvocationStatus.PermissionDenied, error);
            }
        }

        return await WriteAsync(batch, ct);
    }

    private ValueTask<CommitResult> WriteAsync(KvBatch batch, CancellationToken ct)
    {
        batch = run.IsNested && batch.Messages.Count > 0 ? batch.WithoutDeclarations() : batch;
        var function = run.Function;
        var reachesOther = run.Permissions.Demand(batch.Commit);
        if (
            function.Manifest.Traits.IsHostCode
            && CommitKeys.CheckDeclared(run.Catalog, function.Address.App, batch) is { } undeclared
        )
        {
            throw CommitFailures.ToException(undeclared, undeclared.Reason!);
        }

        var buffered = run.Transaction?.Writes.Messages.Count ?? 0;
        OutgoingMessages.Validate(
            run.Catalog,
            function,
            batch,
            buffered,
            run.Call.PartitionKey,
            run.Commits.Limits,
            run.TenantContext
        );
        ThrowIfRecordsLackKey(batch);
        if (run.IsAtomic)
        {
            return BufferAsync(run.EnsureTransaction(), batch, ct);
        }

        if (batch.Records is not null)
        {
            // Records are stored in the invocation's partition.
            run.Call.DemandOwn(batch.Commit);
        }

        return run.IsEarly && MayLeaveHome(function, batch, reachesOther)
            ? CommitConfirmedAsync(function, batch, reachesOther, ct)
            : CommitNow(function, batch, reachesOther, ct);
    }

    /// <summary>
    /// Waits until all data that the function may have read is durable, then commits a batch.
    /// </summary>
    private async ValueTask<CommitResult> CommitConfirmedAsync(
        DeployedFunction function,
        KvBatch batch,
        bool reachesOther,
        CancellationToken ct
    )
    {
        await run.ConfirmAsync(ct);
        return await CommitNow(function, batch, reachesOther, ct);
    }

    private ValueTask<CommitResult> CommitNow(
        DeployedFunction function,
        KvBatch batch,
        bool reachesOther,
        CancellationToken ct
    )
    {
        run.BeginLastingEffect();
        run.Carried?.Drop();
        var commit = run.Permissions.OwnKey.Guard(batch.Commit, isOneCommit: false);
        run.ThrowIfLockLost();
        var conditions = commit.ConditionCount;
        var mark = commit.Mark();
        var app = function.Address.App;
        var local = commit;
        if (
            reachesOther
            && SharedWrites.Localize(run.Commits, app, batch, commit, out local, out app)
                is { } refused
        )
        {
            return new ValueTask<CommitResult>(ProcessResult(refused, commit, conditions));
        }

        run.Traffic.RecordWrite(commit);
        PartitionId? home = batch.Records is not null ? run.Call.Home : null;
        ValueTask<CommitResult> committing;
        try
        {
            var origin = run.Origin() with
            {
                Messages = batch.Messages,
                Records = batch.Records,
                NamedKeys = batch.NamedKeys,
                Context = run.Outgoing().Named(batch.FairnessKey),
            };
            local.GuestThreads = run.Waiter.CurrentPool;
            committing = MayContinueEarly(function, batch, reachesOther)
                ? CommitEarly(app, home, local, origin, ct)
                : run.Commits.CommitAsync(app, home, local, origin, ct);
        }
        catch (StorageException failure)
        {
            commit.ResetTo(mark);
            throw CommitFailures.ToException(failure);
        }

        if (!committing.IsCompletedSuccessfully)
        {
            return CommitLaterAsync(committing, commit, mark, conditions);
        }

        commit.ResetTo(mark);
        return new ValueTask<CommitResult>(ProcessResult(committing.Result, commit, conditions));
    }

    /// <summary>Returns whether the function may continue before its commit is durable.</summary>
    /// <remarks>
    /// A commit that is not durable can still be lost, and the triggering event then runs again.
    /// Continuing is therefore safe only if the function's later effects would be lost too.
    /// </remarks>
    private bool MayContinueEarly(DeployedFunction function, KvBatch batch, bool reachesOther) =>
        run.IsEarly
        && run.Commits.Engine is IEarlyEvents { AnnouncesEarly: true }
        && !MayLeaveHome(function, batch, reachesOther);

    private ValueTask<CommitResult> CommitEarly(
        string app,
        PartitionId? home,
        Commit commit,
        in CommitOrigin origin,
        CancellationToken ct
    )
    {
        // Copy the commit, because the function can modify its batch while the commit is being written.
        var early = new EarlyResult();
        var copy = new Commit { Early = early, Ownership = run.Attempt.Lane!.Partition.Ownership };
        copy.Append(commit);
        return early.WaitAsync(run.Commits.CommitAsync(app, home, copy, origin, ct));
    }

    private async ValueTask<CommitResult> CommitLaterAsync(
        ValueTask<CommitResult> committing,
        Commit commit,
        CommitMark mark,
        int conditions
    )
    {
        CommitResult result;
        try
        {
            result = await committing;
        }
        catch (StorageException failure)
        {
            throw CommitFailures.ToException(failure);
        }
        finally
        {
            commit.ResetTo(mark);
        }

        return ProcessResult(result, commit, conditions);
    }

    private async ValueTask<CommitResult> BufferAsync(
        Transaction transaction,
        KvBatch batch,
        CancellationToken ct
    )
    {
        try
        {
            transaction.Writes.Check(batch.Commit, run.Commits);
            var (failed, writes) = await transaction.EvaluateAsync(batch.Commit, ct);
            if (failed >= 0)
            {
                return CommitResult.ConditionFailed(failed);
            }

            var guarded = run.Permissions.OwnKey.Guard(writes, isOneCommit: true);
            return Buffer(transaction, guarded, batch);
        }
        catch (StorageException failure)
        {
            throw CommitFailures.ToException(failure);
        }
    }

    private CommitResult Buffer(Transaction transaction, Commit writes, KvBatch batch)
    {
        var mark = writes.Mark();
        var named = batch.FairnessKey ?? run.Ambient?.NamedKey;
        var context = run.Outgoing().Named(named);
        try
        {
            if (
                batch.Records is { } records
                && FeatureRecords.Append(
                    writes,
                    records,
                    new(
                        run.Catalog,
                        run.Function.Address.App,
                        run.Call.PartitionKey,
                        context,
                        run.Commits.NowMs
                    )
                )
                    is { } refused
            )
            {
                return ProcessResult(refused, writes, conditions: 0);
            }

            transaction.Writes.Reserve(batch.Messages, run.Commits);

            run.Hold(AtomicBuffer.MemoryOf(writes, batch.Messages));
            transaction.Writes.Add(
                writes,
                batch.MessagesWith(named),
                context.Baggage == run.Context.Baggage ? null : context.Baggage
            );
            transaction.Writes.NamedKeys = batch.AddNamedKeys(transaction.Writes.NamedKeys, named);
            return CommitResult.Committed(default);
        }
        finally
        {
            // Restore the batch, because the caller may commit it again.
            writes.ResetTo(mark);
        }
    }

    // Messages without a key run in any partition, where other invocations would not find the records.
    private void ThrowIfRecordsLackKey(KvBatch batch)
    {
        if (
            batch.Records is [var first, ..]
            && run.Call is { PartitionKey: null, Event: { Kind: EventKind.Message } message }
            && (message.Flags & EventFlags.Request) == 0
            && run.Function is { App.Partitions.IsKeyed: true, WritesUnpartitioned: false }
        )
        {
            throw new InvocationRefusedException(
                InvocationStatus.PermissionDenied,
                $"'{run.Call.Address}' cannot change the {first.Kind} '{first.Name}', because its message "
                    + "has no partition key. Declare a key for the function, or send the message with "
                    + "PartitionKey."
            );
        }
    }

    private CommitResult ProcessResult(in CommitResult result, Commit commit, int conditions)
    {
        if (result.IsCommitted)
        {
            run.Permissions.OwnKey.RecordCommit(commit, result.Revision.Number);
        }
        else if (result.Status == CommitStatus.ConditionFailed)
        {
            if (result.FailedCondition >= conditions)
            {
                throw run.LockLost();
            }
        }
        else
        {
            throw CommitFailures.ToException(
                result,
                result.Reason ?? "The result of the commit is unknown; it may have taken effect."
            );
        }

        return result;
    }

    /// <summary>
    /// Returns whether a batch written outside a transaction can affect a partition other than the
    /// one in which the function runs.
    /// </summary>
    private static bool MayLeaveHome(DeployedFunction function, KvBatch batch, bool reachesOther) =>
        reachesOther || batch.Messages is { Count: > 0 } || function.App.Partitions.Count > 1;
}
