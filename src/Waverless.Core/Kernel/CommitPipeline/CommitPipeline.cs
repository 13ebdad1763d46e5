using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv.Messages;
using Waverless.Kv.Transfer;

namespace Waverless.Kv;

/// <summary>
/// Validates all commits from functions and host code, and adds the events that they trigger.
/// </summary>
/// <remarks>
/// The pipeline checks key and value sizes, the partition of the keys, and the app's event backlog.
/// The caller must check the function's permissions first. The pipeline may also add deletions of
/// completed events to a commit.
/// </remarks>
internal sealed class CommitPipeline(
    IStorageEngine engine,
    AppCatalog catalog,
    Backlog backlog,
    EventQueues completions,
    CascadeRegistry cascades,
    KvLimits limits,
    TimeProvider time,
    KvMetrics metrics,
    SystemCommits system,
    BlobCollector blobs,
    DeferredBounds deferred
)
{
    public KvLimits Limits => limits;

    public EventQueues Queues => completions;

    public SystemCommits SystemCommits => system;

    public Lockouts Lockouts => system.Lockouts;

    public MessageBinder Binder { get; } = new();

    /// <summary>The time with which a commit would be stamped now.</summary>
    public DateTimeOffset Now => time.GetUtcNow();

    public long NowMs => Now.ToUnixTimeMilliseconds();

    public required ContextRule Contexts { get; init; }

    public required BacklogQuotas Quotas { get; init; }

    public IStorageEngine Engine => engine;

    /// <summary>
    /// Metrics of commits and reads. Reads do not use this pipeline, but are recorded here too.
    /// </summary>
    public KvMetrics Metrics => metrics;

    public CatalogSnapshot Catalog => catalog.Current;

    public bool HasChangingLayouts => catalog.HasChangingLayouts;

    public bool IsRemoved(string app) => catalog.IsRemoved(app);

    /// <summary>Returns the partition of a key. Partition 0 if the app is not deployed.</summary>
    public PartitionId PartitionOf(string app, ReadOnlySpan<byte> key) =>
        catalog.Current.Apps.TryGetValue(app, out var deployed)
            ? deployed.Partitions.IdOf(key)
            : new PartitionId(app, 0) { Epoch = PartitionId.PlainEpoch };

    /// <summary>
    /// Returns the partition of a key that a function uses, and the key without its app prefix. The
    /// key can belong to another app.
    /// </summary>
    public (PartitionId Partition, KvKey Key) Locate(string app, KvKey key)
    {
        if (!QualifiedKey.TrySplit(key.Span, out var other, out _) || other.IsEmpty)
        {
            return (PartitionOf(app, key.Span), key);
        }

        var local = new KvKey(key.Utf8[(other.Length + 2)..]);
        return (PartitionOf(System.Text.Encoding.UTF8.GetString(other), local.Span), local);
    }

    /// <summary>
    /// Commits conditions and mutations together with the events that they trigger. A commit that is
    /// small and likely to succeed also deletes events that have completed earlier.
    /// </summary>
    /// <param name="app">App that the keys belong to.</param>
    /// <param name="home">
    /// Partition of the events that the commit completes. Null if it completes none.
    /// </param>
    /// <param name="commit">Conditions and mutations. Further operations are appended.</param>
    /// <param name="origin">Writer of the commit.</param>
    /// <param name="ct">Cancels the wait for the start of the commit.</param>
    public ValueTask<CommitResult> CommitAsync(
        string app,
        PartitionId? home,
        Commit commit,
        in CommitOrigin origin,
        CancellationToken ct
    )
    {
        if (commit.Transaction is IPrecedingTransaction first)
        {
            return first.CommitFirstAsync(home!.Value, commit, origin);
        }

        if (HasChangingLayouts || this.FindPause(app, origin) is not null)
        {
            return LayoutWaits.CommitAsync(this, app, home, commit, origin, ct);
        }

        return CommitNowAsync(app, home, commit, origin, ct);
    }

    /// <summary>Like <see cref="CommitAsync"/>, but does not wait for a repartitioning.</summary>
    public ValueTask<CommitResult> CommitNowAsync(
        string app,
        PartitionId? home,
        Commit commit,
        in CommitOrigin origin,
        CancellationToken ct
    )
    {
        var began = metrics.Begin();
        var bytes = commit.EncodedBytes - Commit.HeaderBytes;
        var bound = origin is { Messages.Count: > 0 } or { Records: not null }
            ? Binder.Bind(Catalog, app, commit, origin)
            : origin;
        var committing =
            bound.Messages is { Count: > 0 } messages && NeedLookup(app, messages)
                ? LookUpAndCommitAsync(app, home, commit, bound, ct)
                : CommitCoreAsync(app, home, commit, bound, ct);
        return metrics.Watch(app, committing, began, bytes);
    }

    private bool NeedLookup(string app, IReadOnlyList<Message> messages)
    {
        foreach (var stage in catalog.Plugins.Of<IMessageStage>())
        {
            if (stage.NeedsLookup(app, messages))
            {
                return true;
            }
        }

        return false;
    }

    private async ValueTask<CommitResult> LookUpAndCommitAsync(
        string app,
        PartitionId? home,
        Commit commit,
        CommitOrigin origin,
        CancellationToken ct
    )
    {
        foreach (var stage in catalog.Plugins.Of<IMessageStage>())
        {
            var found = await stage.LookUpAsync(app, origin, ct);
            if (found.Refusal is { } refusal)
            {
                return refusal;
            }

            origin = origin with { Messages = found.Messages };
        }

        return await CommitCoreAsync(app, home, commit, origin, ct);
    }

    /// <summary>Adds the events to a commit with bound messages, and applies it.</summary>
    public ValueTask<CommitResult> CommitCoreAsync(
        string app,
        PartitionId? home,
        Commit commit,
        in CommitOrigin origin,
        CancellationToken ct
    )
    {
        var snapshot = catalog.Current;
        commit.WriterGeneration = catalog.GenerationOf(app);
        var invalid = CommitKeys.Check(this, app, home, commit, origin, out var partition);
        var mixed = home is null ? BatchKeys.RejectMixed(snapshot, app, commit) : null;
        var removed = KvRejection.IfRemoved(catalog, app, origin.Function, commit);
        var refused = removed ?? mixed ?? invalid ?? CommitAdmissions.Refuse(snapshot, app, origin);
        if (refused is not null)
        {
            return new(refused.Value);
        }

        var nowMs = NowMs;
        var delayed = 0;
        var mark = commit.Mark();
        var refusal = AddEvents(app, partition, commit, origin, nowMs, ref delayed);
        refusal ??= SetMatcher
            .For(snapshot, app, commit, origin, limits, nowMs)
            ?.Run(backlog, Quotas);
        refusal ??= AddMessages(snapshot, app, partition, commit, origin, nowMs, ref delayed);
        refusal ??= AddRecords(snapshot, app, commit, origin, nowMs);

        var built = new BuiltCommit(commit, mark, app, home, partition, snapshot, nowMs, delayed);
        if (refusal is not null)
        {
            return this.OrMergeAsync(new(refusal.Value), built, origin, ct);
        }

        if (
            origin.IsRoot
            && commit.EventCount > 0
            && LayoutWaits.FindDrain(built, origin) is { } gate
        )
        {
            return this.CommitAfterDrainAsync(gate, built, origin, ct);
        }

        if (commit.EventCount > 0 && Queues.Order.LateKeys.FindAhead(partition, commit) is { } late)
        {
            return CommitAfterAsync(late, built, origin, ct);
        }

        if (origin.OnlyMerges)
        {
            return this.ApplyIfMergedAsync(built, origin, ct);
        }

        return completions.IsLocal(partition)
            ? ApplyAsync(built, origin, ct)
            : ApplyOnOwnerAsync(built, origin, ct);
    }

    /// <summary>Passes a commit that has its events to the store.</summary>
    public ValueTask<CommitResult> ApplyAsync(
        in BuiltCommit built,
        in CommitOrigin origin,
        CancellationToken ct
    ) =>
        built.Commit.Payloads is null
            ? ApplyNowAsync(built, origin, ct)
            : ApplyWithPayloadsAsync(built, origin, ct);

    private ValueTask<CommitResult> ApplyWithPayloadsAsync(
        BuiltCommit built,
        CommitOrigin origin,
        CancellationToken ct
    ) =>
        catalog
            .Plugins.Find<PayloadStore>()!
            .CommitAsync(built.Partition, built.Commit, () => ApplyNowAsync(built, origin, ct), ct);

    private ValueTask<CommitResult> ApplyNowAsync(
        in BuiltCommit built,
        in CommitOrigin origin,
        CancellationToken ct
    )
    {
        var (commit, _, app, _, partition, snapshot, nowMs, delayed) = built;
        var tenant = origin.Context.Baggage.Tenant;
        var refusal = system.Guard(
            commit,
            snapshot,
            app,
            tenant,
            origin.InheritedKey,
            origin.Began
        );
        refusal ??= system.AddQuota(commit, snapshot, app, origin.Function is not null);
        if (refusal is not null)
        {
            return new(refusal.Value);
        }

        if (origin is { Writer: { } writer, Function: { } function } && commit.MutationCount > 0)
        {
            commit.SetWriter(writer, function.Utf8Address);
        }

        if (delayed > 0 || snapshot.DefersWork(commit))
        {
            commit.LimitDeferred(deferred.For(origin.IsRoot), isReserve: !origin.IsRoot);
        }

        commit.Stamp(default, Math.Max(nowMs, commit.StoreTimeMs), snapshot.Version);
        commit.IsRoot = origin.IsRoot;
        commit.FollowsEvent = origin.Context.FollowsEvent;
        commit.MayUseReserve |= commit.FollowsEvent && origin.Function is not null;
        var hasRoom = HasRoomToSpare(commit, origin);
        origin.Guard?.AppendTo(commit, partition);
        ICompletions? finished = null;
        if (hasRoom)
        {
            finished = completions.TakeInto(commit, partition);
        }

        var touched = blobs.Owners.FindTouched(commit, partition);
        var hasRecords =
            commit.SystemCount > 0 && origin is { IsRoot: false } or { Records: not null };
        var committing = hasRecords
            ? FeatureRecords.CommitAsync(engine, built, ct)
            : engine.CommitAsync(partition, commit, ct);
        var settling = AddFollowUps(committing, finished, touched, origin.Cascade, delayed);
        var result = commit.HasTransfers
            ? Queues.Order.AfterDeliveryAsync(partition, commit, settling)
            : settling;
        var mayMerge =
            delayed > 0 && built.Merger is not null && origin.IsRoot && commit.Transaction is null;
        return mayMerge ? this.OrMergeAsync(result, built, origin, ct) : result;
    }

    /// <summary>Commits conditions and mutations that trigger no functions.</summary>
    public ValueTask<CommitResult> CommitQuietlyAsync(
        PartitionId partition,
        Commit commit,
        CancellationToken ct
    ) => system.CommitAsync(partition, commit, ct);

    /// <summary>
    /// Applies a commit that another node has forwarded. That node has already checked the commit
    /// and added its events. The store time comes from this node's clock.
    /// </summary>
    public ValueTask<CommitResult> CommitForwardedAsync(
        PartitionId partition,
        Commit commit,
        bool isRoot,
        CancellationToken ct
    )
    {
        if (
            commit.EventCount > 0
            && Quotas.CheckForwarded(partition.App, commit, isRoot) is { } overloaded
        )
        {
            return new ValueTask<CommitResult>(overloaded);
        }

        commit.Restamp(NowMs);
        if (SetMatcher.AddMissing(Catalog, partition.App, commit, limits) is { } invalid)
        {
            return new ValueTask<CommitResult>(invalid);
        }

        var forwarded = ForwardedBlobs.Track(partition, commit, blobs.Owners, blobs.Leases);

        // Delete completed events only in commits without a command id. A commit with a command id
        // may be a retry, and the engine writes nothing for a retry.
        ICompletions? finished = null;
        if (commit.ConditionCount == 0 && !commit.CommandId.IsPresent)
        {
            finished = completions.TakeInto(commit, partition);
        }

        var touched = blobs.Owners.FindTouched(commit, partition);
        if (forwarded.HasDeletionMark)
        {
            touched ??= new(partition, []);
        }

        var committing = engine.CommitAsync(partition, commit, ct);
        var settling = AfterCommitAsync(committing, finished, touched, default, delayed: 0);
        var result = forwarded.AssignedBlob is { } named
            ? EndLeaseAsync(settling, named)
            : settling;
        return commit.HasTransfers ? Queues.Order.AfterForwardedAsync(partition, result) : result;
    }

    /// <summary>Commits when the late messages that the commit would overtake have arrived.</summary>
    private async ValueTask<CommitResult> CommitAfterAsync(
        LateRoute late,
        BuiltCommit built,
        CommitOrigin origin,
        CancellationToken ct
    )
    {
        built.Commit.ResetTo(built.BeforeEvents);
        return await Queues.Order.WaitForRouteAsync(
            late,
            isEvent: origin.Call?.Event is not null,
            ct
        )
            ? await CommitCoreAsync(built.App, built.Home, built.Commit, origin, ct)
            : CommitResult.Rejected(
                CommitRejection.Unavailable,
                $"An earlier message with the same ordering key has not reached partition {late.Target}. "
                    + "Nothing was written; try again when that partition is available."
            );
    }

    /// <summary>Applies a commit on another node, with the events of the version that both run.</summary>
    private async ValueTask<CommitResult> ApplyOnOwnerAsync(
        BuiltCommit built,
        CommitOrigin origin,
        CancellationToken ct
    )
    {
        CommitResult result;
        built.Commit.CanRebuild = true;
        try
        {
            result = await ApplyAsync(built, origin, ct);
        }
        finally
        {
            built.Commit.CanRebuild = false;
        }

        if (result is not { Status: CommitStatus.Rejected, Code: FailureCode.OtherVersion })
        {
            return result;
        }

        // This node has activated another version, so each repetition needs a deployment.
        built.Commit.ResetTo(built.BeforeEvents);
        return await CommitCoreAsync(built.App, built.Home, built.Commit, origin, ct);
    }

    private async ValueTask<CommitResult> EndLeaseAsync(
        ValueTask<CommitResult> committing,
        KvKey blob
    )
    {
        var result = await committing;
        if (result.IsCommitted)
        {
            blobs.Leases?.End(blob);
        }

        return result;
    }

    // Each step allocates if the commit waits, so a commit gets only the steps that it needs.
    private ValueTask<CommitResult> AddFollowUps(
        ValueTask<CommitResult> committing,
        ICompletions? finished,
        TouchedBlobs? touched,
        CascadeRef cascade,
        int delayed
    )
    {
        if (delayed > 0 || touched is not null)
        {
            return AfterCommitAsync(committing, finished, touched, cascade, delayed);
        }

        return finished is null ? committing : SettleAsync(committing, finished);
    }

    private async ValueTask<CommitResult> AfterCommitAsync(
        ValueTask<CommitResult> committing,
        ICompletions? finished,
        TouchedBlobs? touched,
        CascadeRef cascade,
        int delayed
    )
    {
        var settling = finished is null ? committing : SettleAsync(committing, finished);
        var result = await settling;
        if (result.IsCommitted && delayed > 0)
        {
            cascades.Deferred(cascade, delayed);
        }

        if (touched is not null)
        {
            blobs.OnTouched(touched);
        }

        return result;
    }

    /// <summary>
    /// Returns whether deletions of completed events can be added to a commit. True if the commit is
    /// likely to succeed and uses at most half of each size limit.
    /// </summary>
    private bool HasRoomToSpare(Commit commit, in CommitOrigin origin) =>
        (commit.ConditionCount == 0 || origin.IsTransaction)
        && commit.OperationCount <= limits.BatchOperationsMax / 2
        && commit.EncodedBytes <= limits.BatchBytesMax / 2;

    private static async ValueTask<CommitResult> SettleAsync(
        ValueTask<CommitResult> committing,
        ICompletions finished
    )
    {
        try
        {
            var result = await committing;
            finished.Settle(result.IsCommitted);
            return result;
        }
        catch
        {
            finished.Settle(committed: false);
            throw;
        }
    }

    /// <summary>Returns the rejection that a commit of a bound message would get now, or null.</summary>
    public CommitResult? Check(string app, Message message)
    {
        var snapshot = Catalog;
        var trial = new Commit();
        var delayed = 0;
        var origin = new CommitOrigin(null, default, message.Sender!.Value)
        {
            Messages = [message],
        };
        var home = message.PartitionIn(snapshot, app);

        // A commit without a condition would wake the message's lane.
        trial.RequireAbsent("trial"u8, KeyArea.System);
        return AddMessages(snapshot, app, home, trial, origin, NowMs, ref delayed);
    }

    private CommitResult? AddMessages(
        CatalogSnapshot snapshot,
        string app,
        PartitionId partition,
        Commit commit,
        in CommitOrigin origin,
        long nowMs,
        ref int delayed
    )
    {
        if (origin.Messages is not { Count: > 0 } messages)
        {
            return null;
        }

        if (messages.Count > limits.MessagesMax)
        {
            return KvRejection.Count("message", messages.Count, limits.MessagesMax);
        }

        foreach (var message in messages)
        {
            var refusal =
                FindInvalid(snapshot, app, origin, message)
                ?? FindOverload(snapshot, app, partition, origin, message);
            if (refusal is not null)
            {
                return refusal;
            }
        }

        var appender = new MessageAppender(
            snapshot,
            app,
            partition,
            commit,
            completions,
            origin,
            nowMs
        );
        delayed += appender.Append(messages);
        return null;
    }

    private static CommitResult? FindInvalid(
        CatalogSnapshot snapshot,
        string app,
        in CommitOrigin origin,
        Message message
    )
    {
        var refused = MessageRejection.Of(snapshot, app, origin.Function, message);
        foreach (var stage in snapshot.Plugins.Of<IMessageStage>())
        {
            refused ??= stage.Refuse(app, message);
        }

        return refused?.ToResult();
    }

    private CommitResult? FindOverload(
        CatalogSnapshot snapshot,
        string app,
        PartitionId partition,
        in CommitOrigin origin,
        Message message
    )
    {
        var refusal = backlog.GetRejection(message.Resolve(app).App, origin.IsRoot);
        refusal ??= this.RefuseClosed(app, message, origin.Context);
        refusal ??= message.CheckHeaders(origin.Context.Baggage);
        if (!origin.UsesReserve)
        {
            refusal ??= Quotas.Check(
                app,
                message,
                message.ContextWith(snapshot, app, origin.Context)
            );
        }

        var delayedLimit = new DelayedLimit(engine, deferred);
        return refusal ?? delayedLimit.Check(snapshot, app, partition, message, origin.IsRoot);
    }

    private static CommitResult? AddRecords(
        CatalogSnapshot snapshot,
        string app,
        Commit commit,
        in CommitOrigin origin,
        long nowMs
    )
    {
        if (origin.Records is not { } records)
        {
            return null;
        }

        return FeatureRecords.Append(
            commit,
            records,
            new(snapshot, app, origin.InheritedKey, origin.Context, nowMs)
        );
    }

    private CommitResult? AddEvents(
        string app,
        PartitionId partition,
        Commit commit,
        in CommitOrigin origin,
        long nowMs,
        ref int delayed
    )
    {
        var triggers = catalog.Current.TriggersOn(app);
        if (triggers.Count == 0 || commit.MutationCount == 0)
        {
            return null;
        }

        var before = commit.EventCount;
        var matcher = new EventMatcher(
            this,
            triggers,
            partition,
            commit,
            completions,
            origin,
            nowMs
        );
        if (matcher.Run(ref delayed) is { } refusal)
        {
            return refusal;
        }

        return commit.EventCount == before ? null : backlog.GetRejection(app, origin.IsRoot);
    }
}
