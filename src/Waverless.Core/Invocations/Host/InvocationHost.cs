using System.Buffers;
using System.Diagnostics;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Events;
using Waverless.History;
using Waverless.Kv;
using Waverless.Locks;
using Waverless.Transactions;

namespace Waverless.Invocations;

/// <summary>
/// Provides a running function with access to keys, locks, calls and logging. After this object is
/// closed, it can be reused for other invocations.
/// </summary>
internal sealed partial class InvocationHost(FunctionRunner runner)
    : IInvocationHost,
        ICooperativeHost
{
    private readonly HeldLocks _locks = new(runner);
    private FunctionCall _call;
    private DeployedFunction? _function;
    private Transaction? _transaction;
    private bool _isAtomic;
    private bool _isEarly;
    private CallLog? _calls;
    private TriggerKey _ownKey;
    private HostTraffic _traffic;
    private bool _isCold;
    private bool _hasWaited;

    // Index of the event that _ownKey belongs to. Used if the function processes a batch of events.
    private int _currentEvent;
    private TraceRef _trace;
    private Activity? _activity;

    // Tracing activity for log lines that are written on a thread without a current activity.
    private Activity? _ambientActivity;

    public FunctionRunner Runner => runner;

    public DeployedFunction Function => _function ?? throw Closed();

    public Invocation Call => _call.Invocation;

    private long TicksSinceBegin => runner.Time.GetTimestamp() - Call.StartTimestamp;

    private long MicrosSinceBegin => (long)runner.MicrosOf(TicksSinceBegin);

    public void Yield()
    {
        Call.Request?.QuickCaller?.StartMonitoring();
        runner.Waiter.Yield();
    }

    public void InstanceReady()
    {
        if (_isCold)
        {
            runner.Listeners.StartedCold(Function, TicksSinceBegin);
        }
    }

    public void Open(DeployedFunction function, FunctionCall call, Activity? activity, bool isCold)
    {
        _isCold = isCold;
        _traffic = default;
        _call = call;
        _isEarly = call.RunsEarly;
        _activity = activity;
        _ambientActivity = activity ?? Activity.Current;
        _trace = activity is null
            ? runner.History?.TraceOf(call.Invocation) ?? call.Invocation.Trace
            : TraceRef.From(activity.Context);
        _trace = _trace with { Carried = call.Invocation.Carried };
        _ownKey = new TriggerKey(call.Invocation.Event, call.Invocation.EventId);
        _currentEvent = EventWindow.AllEvents;
        _progress = null;
        _loggedChars = 0;
        var isAtomic = function.Commit == CommitMode.Atomic;
        _locks.Open(isAtomic);
        _hasWaited = false;
        _transaction = null;
        _isAtomic = isAtomic;
        _calls = call.Rerun?.Calls;
        _calls?.Rewind();
        DropStale();
        _function = function;
    }

    public void Close()
    {
        CloseBlobs();
        _function = null;
        _transaction?.Dispose();
        _transaction = null;
        _calls = null;
        _lines?.Clear();
        _secrets = null;
        _buffered = null;
        _activity = null;
        _ambientActivity = null;
        _call = default;
    }

    public ValueTask<KvRead> GetAsync(KvKey key, IBufferWriter<byte> into, CancellationToken ct)
    {
        var function = Function;
        DemandAccess(function, key.Span, KeyOperations.Get);
        var commits = runner.Commits;
        var began = commits.Metrics.Begin();
        var (partition, local) = commits.Locate(function.Address.App, key);
        if (_isAtomic && partition == Call.Home)
        {
            return GetLaterAsync(EnsureTransaction(function).GetAsync(local, into, ct), key, began);
        }

        ValueTask<KvRead> reading;
        try
        {
            reading = TakeCarried(partition, local, into) is { } carried
                ? new ValueTask<KvRead>(carried)
                : commits.Engine.GetAsync(partition, local, ReadOptionsFor(partition), into, ct);
        }
        catch (StorageException failure)
        {
            throw ToException(failure);
        }

        if (!reading.IsCompletedSuccessfully)
        {
            return GetLaterAsync(reading, key, began);
        }

        var read = reading.Result;
        RecordRead(key, read, began);
        return new ValueTask<KvRead>(read);
    }

    public async ValueTask<KvPage> ScanAsync(KvRange range, CancellationToken ct)
    {
        var function = Function;
        DemandAccess(function.Capabilities.CheckScan(range.From.Span, range.To.Span));
        Carried?.Drop();

        var began = runner.Commits.Metrics.Begin();
        var scan = new QualifiedScan(runner.Commits, Call.Home, range);
        var isOfHome = scan.Partition == Call.Home;
        var transaction = _isAtomic && isOfHome ? EnsureTransaction(function) : null;
        KvPage page;
        try
        {
            page = transaction is null
                ? await runner.Commits.Engine.ScanAsync(
                    scan.Partition,
                    scan.Range,
                    ReadOptionsFor(scan.Partition),
                    ct
                )
                : await transaction.ScanAsync(scan.Range, ct);
        }
        catch (StorageException failure)
        {
            throw ToException(failure);
        }

        _traffic.RecordRead(page);
        runner.Commits.Metrics.RecordScan(function.Address.App, began, page);
        page = scan.Qualify(page);
        var entries = page.Entries.Where(entry => MayRead(function, entry)).ToList();
        return transaction?.Writes.Merge(entries, range, page.Next)
            ?? new KvPage(entries, page.Next);
    }

    public ValueTask<LockGrant> LockAsync(KvKey key, LockMode mode, CancellationToken ct)
    {
        var function = Function;
        var needed = mode == LockMode.Write ? KeyOperations.Set : KeyOperations.Get;
        DemandAccess(function, key.Span, needed);
        var (partition, local) = runner.Commits.Locate(function.Address.App, key);
        if (_isAtomic && partition != Call.Home)
        {
            throw new InvocationRefusedException(
                InvocationStatus.PermissionDenied,
                $"'{function.Address}' commits in {Call.Home} but locks '{key}' in {partition}; "
                    + "expected a key in the same partition, or 'commit: immediate'."
            );
        }

        ThrowIfDryRun("takes a lock");
        Carried?.Drop();
        var name = new LockName(partition, new KvKey(local.Span.ToArray()));
        return _locks.AcquireAsync(name, mode, _call, ct);
    }

    public bool Unlock(int lockId) => _locks.Release(lockId);

    public ValueTask<InvocationResult> CallAsync(
        FunctionAddress function,
        Payload payload,
        string? idempotencyKey,
        CancellationToken ct
    )
    {
        ThrowIfDryRun("calls another function");
        Function.Profile?.RecordTrigger(
            FrozenHash.Of(function.App, function.Function),
            FrozenHash.Of(function.App),
            MicrosSinceBegin
        );
        Carried?.Drop();
        return _isEarly
            ? CallConfirmedAsync(function, payload, idempotencyKey, ct)
            : CallNowAsync(function, payload, idempotencyKey, ct);
    }

    private async ValueTask<InvocationResult> CallConfirmedAsync(
        FunctionAddress function,
        Payload payload,
        string? idempotencyKey,
        CancellationToken ct
    )
    {
        await ConfirmAsync(ct);
        return await CallNowAsync(function, payload, idempotencyKey, ct);
    }

    private ValueTask<InvocationResult> CallNowAsync(
        FunctionAddress function,
        Payload payload,
        string? idempotencyKey,
        CancellationToken ct
    )
    {
        if (!_isAtomic)
        {
            return runner.Invoker.CallAsync(
                Caller.Of(Call),
                function,
                payload,
                idempotencyKey,
                _trace,
                null,
                ct
            );
        }

        _calls ??= new CallLog(Call);
        var recorder = new CallRecorder(runner, Call, _calls);
        return recorder.CallAsync(function, payload, idempotencyKey, _trace, _call.Rerun?.Turn, ct);
    }

    public T Wait<T>(ValueTask<T> call)
    {
        _hasWaited |= !call.IsCompleted;
        return runner.Waiter.Wait(call);
    }

    private async ValueTask<KvRead> GetLaterAsync(ValueTask<KvRead> reading, KvKey key, long began)
    {
        try
        {
            var read = await reading;
            RecordRead(key, read, began);
            return read;
        }
        catch (StorageException failure)
        {
            throw ToException(failure);
        }
    }

    private static InvocationRefusedException ToException(StorageException failure) =>
        new(CommitFailures.StatusOf(failure), failure.Message);

    private static ObjectDisposedException Closed() =>
        new(
            nameof(IInvocationHost),
            "The invocation has ended, and its host can no longer be used."
        );

    private bool MayRead(DeployedFunction function, in KvEntry entry) =>
        function.Capabilities.Check(entry.Key.Span, KeyOperations.Get, _ownKey.Key.Span).Allowed;

    /// <summary>
    /// Returns the transaction. Creates it at the first read or write, because some invocations do
    /// not need one.
    /// </summary>
    private Transaction EnsureTransaction(DeployedFunction function) =>
        _transaction ??= new Transaction(runner.Commits, _call, function.Manifest.Isolation);

    private CommitOrigin Origin(DeployedFunction function) =>
        new(function, Call.Cascade, _trace)
        {
            AfterMicros = MicrosSinceBegin,
            IsTransaction = _isAtomic,
            Writer = runner.History?.IdOf(Call),
            Guard = _locks.IsEmpty ? null : _locks,
        };

    private void ThrowIfLockLost()
    {
        if (_locks.FindLost() is not null)
        {
            throw LockLost();
        }
    }

    private InvocationRefusedException LockLost()
    {
        var key = _locks.FindLost()?.Name.Key.ToString();
        return new InvocationRefusedException(
            InvocationStatus.LockLost,
            $"'{Call.Address}' lost {(key is null ? "a lock" : $"the lock of '{key}'")} before "
                + "its commit; nothing was written."
        );
    }

    /// <summary>
    /// Throws if the invocation is a dry run. Called before an operation that cannot be undone.
    /// </summary>
    private void ThrowIfDryRun(string what)
    {
        if (Call.Replay?.Preview is not null)
        {
            throw CommitPreview.Forbidden(Call.Address, what);
        }
    }

    /// <summary>
    /// Throws if the manifest does not allow an operation. Returns whether the commit contains keys
    /// of another app.
    /// </summary>
    private bool DemandAccess(DeployedFunction function, Commit commit)
    {
        var reachesOther = false;
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            // A workflow deletes the timeouts of its own waits.
            if (
                operation.Area == KeyArea.System
                || (operation.Tag == CommitTag.Complete && function.Manifest.IsWorkflow)
            )
            {
                continue;
            }

            var needed = operation.Tag switch
            {
                CommitTag.Put or CommitTag.PutFor or CommitTag.PutUntil => KeyOperations.Set,
                CommitTag.Delete or CommitTag.DeleteIfRevision => KeyOperations.Delete,
                _ => KeyOperations.Get,
            };
            DemandAccess(function, operation.Key, needed);
            if (!SharedWrites.IsOtherAppKey(operation.Key))
            {
                continue;
            }

            reachesOther = true;
            if (_isAtomic)
            {
                var why = SharedWrites.RejectionReason(runner.Commits, Call, operation.Key);
                DemandAccess(CapabilityCheck.Denied(why));
            }
        }

        return reachesOther;
    }

    private void DemandAccess(
        DeployedFunction function,
        ReadOnlySpan<byte> key,
        KeyOperations operation
    )
    {
        if (Call.Window is { } window && window.Current != _currentEvent)
        {
            _currentEvent = window.Current;
            var begun = window.Pending[_currentEvent];
            _ownKey = new TriggerKey(begun.Record, begun.Id);
        }

        DemandAccess(function.Capabilities.Check(key, operation, _ownKey.Key.Span));
    }

    private static void DemandAccess(in CapabilityCheck check)
    {
        if (!check.Allowed)
        {
            throw new InvocationRefusedException(InvocationStatus.PermissionDenied, check.Denial);
        }
    }
}
