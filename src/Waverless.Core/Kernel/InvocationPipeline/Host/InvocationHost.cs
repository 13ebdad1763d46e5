using System.Buffers;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Concurrency;
using Waverless.History;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Locks;
using Waverless.Permissions;

namespace Waverless.Invocations;

/// <summary>Passes each request of a running function to the part that handles it.</summary>
internal sealed partial class InvocationHost(InvocationRun run, InvocationHosts node, bool isCold)
    : INodeHost
{
    private StoreUse? _stores;
    private bool _hasWaited;
    private bool _isForwarded;
    private FunctionStatistics? _computing;

    public InvocationRun Run => run;

    public InvocationHosts Node => node;

    public CatalogSnapshot Catalog => run.Catalog;

    // Commits are routed by the current version, which can be newer than the running function.
    public AppLayouts Layouts =>
        new(
            run.Function.App.Declared,
            (
                Catalog.Apps.TryGetValue(run.Function.Address.App, out var app)
                    ? app
                    : run.Function.App
            ).Partitions
        );

    public IDisposable? CommitRight => run.Attempt.Rerun?.CommitRight;

    /// <summary>Whether the function runs again after a conflict.</summary>
    public bool IsRerun => run.Attempt.Rerun is not null;

    public PayloadBudget Budget => node.Budget;

    public IKeyView? KeyView => run.ViewOf(run.Call.Address.App);

    public bool HasUsedStore => run.Transaction is not null;

    public bool IsStopping => node.Stopping.IsCancellationRequested;

    public bool IsAwaitedHere =>
        run.Call.Parent is { BlocksForCall: true } or { App.Traits.RunsSynchronously: true }
        && run.Waiter.CurrentPool is not null;

    public bool HoldsOthersBack =>
        run.Locks is { IsEmpty: false } || run.Holds is { HasYielded: false, Awaited: null };

    public InvocationLog Logs => run.Log;

    /// <summary>Null unless code around the run needs the outcome of its commit.</summary>
    public IOutcomeFilter? Filter { get; set; }

    public IFunctionThreads? Threads => node.ThreadsOf(run.Function);

    private InvocationBlobs Blobs => run.Find<InvocationBlobs>() ?? run.Attach(node.OpenBlobs(run));

    public void Hold(long bytes) => run.Hold(bytes);

    public KvKey ToStored(KvKey key) => run.ToStored(key);

    public ValueTask<KvRead> GetAsync(KvKey key, IBufferWriter<byte> into, CancellationToken ct)
    {
        if (run.Commits.FindUnreadLayout(key.Span) is { } gate)
        {
            return gate.ThenAsync((key, into), (of, token) => GetAsync(of.key, of.into, token), ct);
        }

        var filter = run.ReadFilter;
        into = filter?.Wrap(into) ?? into;
        var reading = new InvocationReads(run).GetAsync(ToStored(key), into, ct);
        return filter is null ? reading : filter.FilterAsync(reading, key, into, this, ct);
    }

    public ValueTask<IReadOnlyList<KvEntry?>> GetManyAsync(
        IReadOnlyCollection<KvKey> keys,
        CancellationToken ct
    ) =>
        run.ReadFilter is { } filter
            ? filter.FilterAsync(GetManyAsync(keys, null, ct), this, ct)
            : GetManyAsync(keys, null, ct);

    public ValueTask<IReadOnlyList<KvEntry?>> GetManyAsync(
        IReadOnlyCollection<KvKey> keys,
        Action<int>? onRead,
        CancellationToken ct
    )
    {
        if (run.Commits.FindUnreadLayout(keys) is { } gate)
        {
            return gate.ThenAsync(
                (keys, onRead),
                (of, token) => GetManyAsync(of.keys, of.onRead, token),
                ct
            );
        }

        return run.MapsKeys()
            ? RunKeys.GetManyAsync(run, keys, onRead, ct)
            : new InvocationReads(run).GetManyAsync(keys, onRead, ct);
    }

    public ValueTask<KvPage> ScanAsync(KvRange range, CancellationToken ct)
    {
        if (run.Commits.FindUnreadLayout(range.From.Span) is { } gate)
        {
            return gate.ThenAsync(range, ScanAsync, ct);
        }

        var page = new InvocationReads(run).ScanAsync(range, ct);
        return run.ReadFilter is { } filter
            ? filter.FilterAsync(page, run.Function.App.Traits.Kind, this, ct)
            : page;
    }

    public ValueTask<KvPage> ScanAsync(
        PartitionId partition,
        KvRange range,
        bool isDetached,
        CancellationToken ct
    ) => new InvocationReads(run).ScanAsync(partition, range, isDetached, ct);

    public ValueTask<KvRead> GetDetachedAsync(
        PartitionId partition,
        KvKey key,
        IBufferWriter<byte> into,
        CancellationToken ct
    ) => new InvocationReads(run).GetDetachedAsync(partition, key, into, ct);

    public ValueTask<CommitResult> CommitAsync(KvBatch batch, CancellationToken ct) =>
        run.Commits.FindUnreadLayout(batch) is { } gate
            ? gate.ThenAsync(batch, CommitAsync, ct)
            : new InvocationWrites(run).CommitAsync(batch, ct);

    public ValueTask<KvBlobReader?> OpenBlobReadAsync(KvKey key, CancellationToken ct) =>
        run.Commits.FindUnreadLayout(key.Span) is { } gate
            ? gate.ThenAsync(key, OpenBlobReadAsync, ct)
            : Blobs.OpenReadAsync(ToStored(key), ct);

    public ValueTask<KvBlobWriter> OpenBlobWriteAsync(KvKey key, CancellationToken ct) =>
        Blobs.OpenWriteAsync(key, ct);

    public void Log(LogLevel level, string message) => run.WriteLog(level, message);

    public bool ShouldObserveLogs() =>
        run.StoresLines && run.Function.Sampler.ShouldObserveLogs(run.Call.StartTimestamp);

    public void ObserveStores() =>
        _stores = run is { RecordsKeys: true, StoresLines: true } ? StoreUse.Begin(_stores) : null;

    public void ExpectLogs() => run.ExpectLogs();

    public ValueTask ConfirmAsync(CancellationToken ct) => run.ConfirmAsync(ct);

    public void ConfirmLaterReads() => run.EarlyRead?.Forbid();

    public async ValueTask TakeAsync(FirstClaims claims, CancellationToken ct)
    {
        await run.EnsureLocks().ClaimAsync(claims, run, ct);
        foreach (var (from, to) in claims.Holds)
        {
            await run.EnsureTransaction().QueueAsync(new(from, to), ct);
        }
    }

    public ValueTask<LockGrant> LockAsync(KvKey key, LockMode mode, CancellationToken ct)
    {
        if (run.Commits.FindUnreadLayout(key.Span) is { } gate)
        {
            return gate.ThenAsync(
                (key, mode),
                (of, token) => LockAsync(of.key, of.mode, token),
                ct
            );
        }

        var function = run.Function;
        var needed = mode == LockMode.Write ? KeyOperations.Set : KeyOperations.Get;
        key = run.ToStored(key, isWrite: mode == LockMode.Write);
        run.Permissions.Demand(key.Span, needed);
        run.ThrowIfDeleted();
        var (partition, local) = run.Commits.Locate(function.Address.App, key);
        if (run.IsAtomic && partition.App == function.Address.App)
        {
            run.Call.DemandOwn(local.Span, "locks");
        }

        if (run.IsAtomic && partition != run.Call.Home)
        {
            throw new InvocationRefusedException(
                InvocationStatus.PermissionDenied,
                $"'{function.Address}' commits in {run.Call.Home} but locks '{key}' in {partition}; "
                    + "expected a key in the same partition, or 'commit: immediate'."
            );
        }

        run.ThrowIfDryRun("takes a lock");
        run.Carried?.Drop();
        var name = new LockName(partition, new KvKey(local.Span.ToArray()));
        return run.EnsureLocks().AcquireAsync(name, mode, run, ct);
    }

    public bool Unlock(int lockId) => run.Locks?.Release(lockId) == true;

    public ValueTask<InvocationResult> CallAsync(
        FunctionAddress function,
        Payload payload,
        string? idempotencyKey,
        CancellationToken ct
    ) => CallAsync(function, payload, idempotencyKey, null, ct);

    public ValueTask<InvocationResult> CallAsync(
        FunctionAddress function,
        Payload payload,
        string? idempotencyKey,
        string? partitionKey,
        CancellationToken ct
    )
    {
        BoundaryRules.DemandCall(run.Function, function);
        var call = CallAsHostAsync(function, payload, idempotencyKey, partitionKey, ct);
        return run.Function.App.Manifest.Boundary is null || function.App == run.Call.Address.App
            ? call
            : BoundaryRules.HideErrorAsync(call, function);
    }

    public ValueTask<InvocationResult> CallAsHostAsync(
        FunctionAddress function,
        Payload payload,
        string? receiptKey,
        string? partitionKey,
        CancellationToken ct
    )
    {
        run.ThrowIfDryRun("calls another function");
        run.BeginLastingEffect();
        var hash = FrozenHash.Of(function.App, function.Function);
        run.Function.Relations?.RecordCall(hash, function, partitionKey, run.Call.PartitionKey);
        run.Function.Profile?.RecordCall(hash, FrozenHash.Of(function.App), run.MicrosSinceBegin);
        run.Carried?.Drop();
        return run.IsEarly
            ? CallConfirmedAsync(function, payload, receiptKey, partitionKey, ct)
            : node.CallAsync(run, function, payload, receiptKey, partitionKey, ct);
    }

    public async ValueTask<InvocationResult> ForwardHttpAsync(
        AppServer server,
        ulong callId,
        CancellationToken ct
    )
    {
        ArgumentNullException.ThrowIfNull(server);
        ArgumentOutOfRangeException.ThrowIfZero(callId);
        var function = run.Function;
        var call = run.Call;
        var time = run.Time;
        if (call.Exchange is not { } exchange || Interlocked.Exchange(ref _isForwarded, true))
        {
            throw new InvalidOperationException(
                $"'{call.Address}' has no HTTP request to forward. Forward the request once, and only if "
                    + "Invocation.IsDirect is true."
            );
        }

        using var ending = new CancellationTokenSource(call.ResponseDeadline.Remaining(time), time);
        await using var disconnected = ct.UnsafeRegister(
            static source => ((CancellationTokenSource)source!).Cancel(),
            ending
        );
        var retired = default(CancellationTokenRegistration);
        try
        {
            return await exchange.ForwardAsync(server, callId, LiftTimeout, ending.Token);
        }
        finally
        {
            await retired.DisposeAsync();
        }

        // A response that has started can stream beyond the timeout, until its version is retired.
        void LiftTimeout()
        {
            ending.CancelAfter(call.Deadline.Remaining(time));
            retired = function.App.Retired.UnsafeRegister(
                _ => ending.CancelAfter(call.Function.Limits.Timeout),
                null
            );
        }
    }

    public T Wait<T>(ValueTask<T> call)
    {
        if (!call.IsCompleted)
        {
            _hasWaited = true;
            BeginWait();
        }

        return run.Waiter.Wait(call);
    }

    public void BeginWait()
    {
        EndComputing();
        run.Call.Request?.QuickCaller?.StartMonitoring();
    }

    public bool TryRunInline(IThreadWork step) =>
        CallStarter.IsShort(run.Function, run.Call) && run.Waiter.TryRunInline(step);

    public bool TryQueue(IThreadWork step) => run.Waiter.TryQueue(step);

    public void Yield()
    {
        run.Call.Request?.QuickCaller?.StartMonitoring();
        if (_computing is null && !run.HasEnded)
        {
            _computing = run.Function.Statistics;
            _computing.CountComputing(1);
        }

        run.Waiter.Yield();
    }

    public void InstanceReady()
    {
        run.Call.Permit?.Begin();
        if (isCold)
        {
            run.Listeners.StartedCold(run.Function, run.TicksSinceBegin);
        }
    }

    /// <summary>Runs the function in its runtime.</summary>
    public ValueTask<InvocationResult> InvokeAsync() =>
        run.ClosedReason is { } closed
            ? new(InvocationResult.Fail(InvocationStatus.Unavailable, closed))
            : new RunChain(this).InvokeAsync(run.Attempt.Cancellation);

    /// <summary>
    /// Ends the invocation. Commits its buffered writes and then releases its locks.
    /// </summary>
    public ValueTask<FunctionOutcome> FinishAsync(in InvocationResult returned)
    {
        var result = CheckBlobs(ErrorResponses.Judge(run, returned));
        return run.Find<IRunBuffer>() is { } buffer
            ? FlushAsync(buffer, result)
            : FilterAsync(result);
    }

    /// <summary>Fails a run that has forgotten a blob. A retry would only write it again.</summary>
    private InvocationResult CheckBlobs(in InvocationResult result) =>
        run.Find<InvocationBlobs>() is { } blobs
        && result is { IsCompleted: true, HttpStatus: < 400 }
        && run.Call.Batch is not { HasFailed: true }
        && blobs.FindUnset() is { } error
            ? InvocationResult.Fail(InvocationStatus.PermissionDenied, error)
            : result;

    private async ValueTask<FunctionOutcome> FlushAsync(IRunBuffer buffer, InvocationResult result)
    {
        var failure = await buffer.CloseAsync();
        if (!result.IsCompleted)
        {
            await buffer.OnFailedAsync(result);
        }
        else if (failure is not null)
        {
            result = InvocationResult.Fail(failure.Status, failure.Message);
        }

        return await FilterAsync(result);
    }

    private ValueTask<FunctionOutcome> FilterAsync(in InvocationResult result) =>
        Filter is null
            ? SettleAsync(result)
            : Filter.FilterAsync(run, result.Status, SettleAsync(result));

    private ValueTask<FunctionOutcome> SettleAsync(InvocationResult result)
    {
        EndComputing();
        if (run.Call.Permit is { } permit && result.Status != InvocationStatus.Unavailable)
        {
            // A runtime does not have to report the start.
            permit.Begin();
        }

        if (result.Error is not null)
        {
            result = run.Log.WithoutSecrets(result);
        }

        if (run.Call.Batch is { IsSplit: true })
        {
            _ = run.EnsureTransaction().MarkConflicted();
        }

        if (run.Call.Batch is { HasFailed: true } batch)
        {
            batch.MaskFailures(run.Log.WithoutSecrets);
        }

        if (
            run.Function.Manifest.ContentType is { } type
            && result is { ContentType: null, Body.IsEmpty: false }
        )
        {
            result = result with { ContentType = type };
        }

        result = BoundaryRules.WithPagePolicy(run.Function.App.Manifest, result);
        if (run.IsOutdated(result))
        {
            result = run.Repartitioned();
        }

        if (run.IsAtomic)
        {
            foreach (var plugin in run.Function.Plan.Of<ICommitPlugin>())
            {
                plugin.Enlist(run);
            }
        }

        var isDiscarded = run.DiscardsEffects && result.IsCompleted;
        return run.IsAtomic && (isDiscarded || ErrorResponses.RollsBack(run, result))
            ? RollBackAsync(result)
            : CommitUnlessFailedAsync(result);
    }

    /// <summary>Ends the run like a failed one, but keeps its response.</summary>
    private async ValueTask<FunctionOutcome> RollBackAsync(InvocationResult response)
    {
        var outcome = await CommitUnlessFailedAsync(ErrorResponses.ToFailure(run.Call, response));
        if (
            outcome
            is not {
                IsConflict: false,
                Result.Status: InvocationStatus.Failed or InvocationStatus.BadPayload
            }
        )
        {
            return outcome;
        }

        foreach (var participant in new CommitParticipants(run))
        {
            response = participant.KeepAfterRollback(response);
        }

        return new FunctionOutcome(response, false) { IsRolledBack = true };
    }

    private ValueTask<FunctionOutcome> CommitUnlessFailedAsync(in InvocationResult result)
    {
        var coordinator = run.Find<ICommitCoordinator>();
        var written = run.Contention.FindWritten(run);
        if (written is not null || run.Holds is not null)
        {
            return new ContendedCommit(run, coordinator).FinishAsync(result, written);
        }

        return coordinator is null
            ? new FinalCommit(run).FinishAloneAsync(result)
            : coordinator.FinishAsync(result);
    }

    /// <summary>
    /// Reports the end of the invocation to metrics, traces and the history. All later requests of the
    /// function fail.
    /// </summary>
    public void End(in FunctionOutcome outcome)
    {
        run.Find<InvocationBlobs>()?.RecordTraffic();
        var now = run.Time.GetTimestamp();
        var ticks = now - run.Call.StartTimestamp;
        var end = new InvocationEnd
        {
            Result = outcome.IsReplaced ? run.Log.WithoutSecrets(Filter!.Replaced) : outcome.Result,
            IsHandled = outcome.IsReplaced,
            IsConflict = outcome.IsConflict,
            Function = run.Function,
            Call = run.Call,
            At = now,
            Ticks = ticks,
            Micros = run.Listeners.MicrosOf(ticks),
            IsCold = isCold,
            HasWaited = _hasWaited,
            Activity = run.Activity,
            Traffic = run.Traffic,
            FetchedBytes = run.FetchedBytes,
            SentFor = run.Attempt.Claim?.Placement,
            Keys = run.UsedKeys,
            Stores = _stores?.Apps ?? default,
            Trace = run.Context.Trace,
            Lines = run.UsedLog?.Lines,
            Buffered = run.UsedLog?.Buffered,
        };
        run.Listeners.Ended(end);
        Close();
    }

    /// <summary>Releases what the run holds, without reporting its end.</summary>
    public void Close()
    {
        EndComputing();
        run.Find<InvocationBlobs>()?.Close();
        run.Find<SentStreams>()?.Dispose();
        run.Dispose();
    }

    private void EndComputing()
    {
        _computing?.CountComputing(-1);
        _computing = null;
    }

    private async ValueTask<InvocationResult> CallConfirmedAsync(
        FunctionAddress function,
        Payload payload,
        string? receiptKey,
        string? partitionKey,
        CancellationToken ct
    )
    {
        await run.ConfirmAsync(ct);
        run.ThrowIfEnded();
        return await node.CallAsync(run, function, payload, receiptKey, partitionKey, ct);
    }
}
