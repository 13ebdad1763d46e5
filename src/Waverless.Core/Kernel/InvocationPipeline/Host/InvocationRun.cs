using System.Diagnostics;
using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Flow;
using Waverless.History;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Transactions;

namespace Waverless.Invocations;

/// <summary>
/// The state of one run of a function: its transaction, locks, trace and log. Each run has a new object,
/// so no state can carry over to another caller.
/// </summary>
internal sealed class InvocationRun : IFetchMeter, IDisposable
{
    private readonly DeployedFunction _function;
    private readonly FunctionCall _call;
    private readonly Activity? _ambientActivity;
    private readonly bool _isTraced;
    private readonly long _began;
    private HostTraffic _traffic;
    private HeldMemory _held;
    private RareState? _rare;
    private TriggerKey _ownKey;
    private UsedKeys _usedKeys;
    private bool _areLocksReleased;

    public InvocationRun(
        RunServices node,
        DeployedFunction function,
        in FunctionCall call,
        Activity? activity,
        InvocationRun? outer = null
    )
    {
        Node = node;
        IsNested = outer is not null;
        if (outer is not null)
        {
            Rare.Log = outer.Log;
            if (outer.Attempt.Rerun?.CommitRight is { } right)
            {
                Attach(right);
            }
        }

        _function = function;
        _call = call;
        _isTraced = activity is not null;
        _ownKey = new(Call.Event, Call.EventId, Call.Function.AllKeys);
        _ambientActivity = activity ?? Activity.Current;
        _began = outer?._began ?? Commits.Lockouts.Version;
        var trace = activity is null
            ? Listeners.Recorder?.TraceOf(Call) ?? Call.Trace
            : TraceRef.From(activity.Context);
        Inherit(trace);
        Call.Run?.Invocation = Listeners.Recorder?.IdOf(Call);
        IsAtomic = function.Commit == CommitMode.Atomic;
        IsEarly = call.RunsEarly;
        if (
            Contention.Hot.Count > 0
            && IsAtomic
            && !IsNested
            && Commits.Engine is IEarlyEvents engine
            && (engine.AnnouncesEarly || (engine.SharesSyncs && call.ConfirmsEffects))
        )
        {
            Rare.EarlyRead = new EarlyRead(Call.Home);
        }

        if (call.Rerun is { } rerun)
        {
            Calls = rerun.Calls;
            Calls?.Rewind();

            // The previous run had a conflict, so the value may be out of date.
            Carried?.Drop();
        }
    }

    public RunServices Node { get; }

    public Contention Contention => Node.Contention;

    /// <summary>Whether the run is inside another run, whose checkpoint commits it.</summary>
    public bool IsNested { get; }

    /// <summary>Whether the run makes no checkpoints, so that all its effects can still be undone.</summary>
    public bool CommitsOnce => IsNested || !Call.Function.Traits.HasCheckpoints;

    public InvocationListeners Listeners => Node.Listeners;

    public ThreadWaiter Waiter => Node.Waiter;

    public TimeProvider Time => _function.App.Time;

    public CommitPipeline Commits => Node.Commits;

    /// <summary>Time before a nested run began, and waits for locks and commit rights.</summary>
    public TimeSpan IdleTime
    {
        get => _rare?.IdleTime ?? default;
        set => Rare.IdleTime = value;
    }

    /// <summary>Duration of the run, without its waits for key holds.</summary>
    public TimeSpan RunTime =>
        Time.GetElapsedTime(Call.StartTimestamp) - IdleTime - (Holds?.Waited ?? TimeSpan.Zero);

    public bool IsLong => RunTime >= TransactionLimits.LongRun || IsLongOnStoppedClock;

    // Several short runs can outlast one commit right, so its expiry counts only if no time can be measured.
    private bool IsLongOnStoppedClock =>
        Attempt.Rerun?.CommitRight is { HasExpired: true }
        && Time.GetTimestamp() == Call.StartTimestamp;

    /// <summary>Null if reads return stored values as they are, and no numbers for own writes.</summary>
    public IReadFilter? ReadFilter => _function.Plan.Find<IReadFilter>();

    public CatalogSnapshot Catalog => Call.Replay?.Draft ?? Commits.Catalog;

    private bool IsDraft => Call.Replay?.Draft is not null;

    /// <exception cref="ObjectDisposedException">The run has ended.</exception>
    public DeployedFunction Function
    {
        get
        {
            ThrowIfEnded();
            return _function;
        }
    }

    public ref readonly FunctionCall Attempt => ref _call;

    public IStrand Strand => IsNested ? Find<NestedStrand>()! : Call;

    public Invocation Call => _call.Invocation;

    /// <summary>Span of the run. Null if the run is not traced.</summary>
    public Activity? Activity => _isTraced ? _ambientActivity : null;

    /// <summary>The context that the run has inherited, with the run's own span.</summary>
    public WorkContext Context { get; private set; }

    /// <summary>Null for a guest without middleware, which can run in its caller's context.</summary>
    public AmbientContext? Ambient =>
        AmbientContext.Current is { } ambient
        && (
            _function.App.Traits.Kind == InstanceKind.Managed
            || ambient.Sender?.InvocationId == Call.Id
        )
            ? ambient
            : null;

    /// <summary>The tenant that a function without its own has selected, or null.</summary>
    public string? SelectedTenant =>
        Commits.Contexts.TenantSource is { } source && Call.Tenant is null
            ? source.Normalize(Ambient?.Tenant.Key)
            : null;

    /// <inheritdoc cref="ContextRule.TenantContext"/>
    public WorkContext TenantContext => Context.InTenant(SelectedTenant);

    public bool IsAtomic { get; }

    /// <inheritdoc cref="FunctionCall.RunsEarly"/>
    public bool IsEarly { get; }

    /// <summary>Null if a key hold must wait for the previous commit to be durable.</summary>
    public EarlyRead? EarlyRead => _rare?.EarlyRead;

    public bool HasEnded { get; private set; }

    /// <summary>Whether the run repeats one that has committed, and must leave no effects.</summary>
    public bool DiscardsEffects
    {
        get => _rare?.DiscardsEffects ?? false;
        set => Rare.DiscardsEffects = value;
    }

    /// <summary>Whether the run has made a call or an immediate commit, which no rollback undoes.</summary>
    public bool HasLastingEffects { get; private set; }

    /// <summary>Why the run cannot use its app or tenant after an import or erasure began, or null.</summary>
    public string? ClosedReason =>
        Commits.Lockouts.WereUsed
            ? Commits.Lockouts.FindRefusal(
                Call.Address.App,
                RecordedCaller.TenantOf(_function, Call),
                _began
            )
            : null;

    /// <summary>Null until the function requests a lock.</summary>
    public HeldLocks? Locks => _rare?.Locks;

    public KeyPermissions Permissions => new(this, _function);

    /// <inheritdoc cref="KeyPermissions.OwnKey"/>
    public ref TriggerKey OwnKey => ref _ownKey;

    /// <summary>Whether the history records the keys that the run uses.</summary>
    public bool RecordsKeys => Listeners.Recorder is not null;

    public ref UsedKeys UsedKeys => ref _usedKeys;

    /// <summary>Null until an atomic function reads or writes.</summary>
    public Transaction? Transaction { get; private set; }

    /// <summary>Null until an atomic function uses a hot key.</summary>
    public RunHolds? Holds => _rare?.Holds;

    /// <summary>Calls of other functions. Null until an atomic function makes one.</summary>
    public CallLog? Calls
    {
        get => _rare?.Calls;
        set => Rare.Calls = value;
    }

    public ref HostTraffic Traffic => ref _traffic;

    /// <summary>Bytes of keys and values that other nodes have sent for the run.</summary>
    public long FetchedBytes => (_rare?.FetchedBytes ?? 0) + (Carried?.Length ?? 0);

    /// <summary>The log of the run. Thread-safe.</summary>
    public InvocationLog Log =>
        UsedLog
        ?? Publish(
            ref Rare.Log,
            new InvocationLog(
                _function,
                Call,
                Catalog,
                IsDraft ? NullLogger.Instance : Listeners.LoggerOf(Call.Address),
                Time
            )
            {
                Id = Listeners.Recorder?.IdOf(Call),
                StoresLines = StoresLines,
                AmbientActivity = _ambientActivity,
            }
        );

    /// <summary>Null if <see cref="Log"/> has not been used.</summary>
    public InvocationLog? UsedLog => _rare?.Log;

    public bool StoresLines =>
        IsDraft
        || (Listeners.Recorder is not null && _function.Manifest.History == HistoryMode.Full);

    /// <summary>Whether the commit that completes the run's event also stores the result.</summary>
    public bool KeepsResult =>
        Call.Event?.Has(EventTraits.KeepsResult) == true && Call.Batch?.Succeeded(0) != false;

    /// <summary>The state that features have attached, in that order. Must not be modified.</summary>
    public object[] Attached => _rare?.Attached ?? [];

    private RareState Rare => _rare ?? Publish(ref _rare, new());

    /// <summary>
    /// Value of the triggering key. Null unless the key's owner sent the value with the event. The
    /// value is discarded when the function accesses another key, takes a lock or calls a function,
    /// because the value may then be stale.
    /// </summary>
    public CarriedValue? Carried => _call.Claim?.Value;

    public long TicksSinceBegin => Time.GetTimestamp() - Call.StartTimestamp;

    public long MicrosSinceBegin => (long)Listeners.MicrosOf(TicksSinceBegin);

    /// <summary>The <see cref="BaggageTag.Hops"/> of work that the run starts. 0 keeps the value.</summary>
    public byte Hops { get; set; }

    /// <summary>Null unless the function is a confined module or component that may not loop.</summary>
    public Action<KvBatch>? CheckLoops
    {
        get => _rare?.CheckLoops;
        set => Rare.CheckLoops = value;
    }

    /// <summary>Returns the attached state of a type, or null.</summary>
    public T? Find<T>()
        where T : class => _rare?.Find<T>();

    /// <inheritdoc cref="RareState.Attach"/>
    public T Attach<T>(T state)
        where T : class => Rare.Attach(state);

    /// <inheritdoc cref="RareState.Detach"/>
    public T? Detach<T>()
        where T : class => _rare?.Detach<T>();

    /// <inheritdoc cref="INodeHost.Hold"/>
    public void Hold(long bytes)
    {
        if (!TryHold(bytes))
        {
            throw HeldMemory.Refusal(Contention.Memory, Call, bytes);
        }
    }

    /// <inheritdoc cref="HeldMemory.AllowEviction"/>
    public CancellationToken AllowEviction(CancellationToken ct) =>
        _held.AllowEviction(Contention.Memory, Call.Address.App, ct);

    public bool TryHold(long bytes)
    {
        if (!_function.App.Traits.IsSandboxed)
        {
            return true;
        }

        var budget = Contention.Memory;
        var needed = Call.ChainBytes + bytes;
        var fits = _held.TryAdd(
            budget,
            Call.Address.App,
            bytes,
            Call.RunsAloneWithin(budget, needed)
        );
        Call.HeldBytes = _held.Bytes;
        if (!fits)
        {
            Call.OnMemoryRefused(budget, needed);
        }

        return fits;
    }

    /// <summary>
    /// Returns the transaction. Creates it at the first read or write, because some invocations do
    /// not need one.
    /// </summary>
    public Transaction EnsureTransaction()
    {
        if (Transaction is null)
        {
            Contention.Hot.SweepIfDue();
            Transaction = new Transaction(this);
        }

        return Transaction;
    }

    public RunHolds EnsureHolds() =>
        Rare.Holds ??= new(
            Contention.Hot.Queues,
            Contention.Deadlocks,
            Function,
            Strand,
            Time,
            _call.Cancellation
        );

    /// <summary>Releases the commit right of the run, or of the run around a nested one.</summary>
    public void ReleaseCommitRight() =>
        (_call.Rerun?.CommitRight ?? Find<CommitRight>())?.Dispose();

    /// <summary>Releases the commit right, key holds and claims before a wait for another run.</summary>
    public void ReleaseRevocable()
    {
        ReleaseCommitRight();
        Holds?.Release();
        Locks?.ReleaseClaims();
    }

    public CommitOrigin Origin() =>
        new(Function, Call.Cascade, Context)
        {
            AfterMicros = MicrosSinceBegin,
            Began = _began,
            IsTransaction = IsAtomic,
            InheritedKey = Call.PartitionKey,
            Call = Call,
            Writer = Listeners.Recorder?.IdOf(Call),
            Guard = Locks is { IsEmpty: false } held ? held : null,
        };

    public void Inherit(in TraceRef span)
    {
        foreach (var source in _function.Plan.Of<IContextSource>())
        {
            source.AddTo(Call, Function);
        }

        Context = Call.Inherited with { Trace = span };
    }

    /// <summary>Returns the context of work that the function's code starts now.</summary>
    public WorkContext Outgoing()
    {
        var rule = Commits.Contexts;
        var ambient = Ambient;
        var baggage = Call.Own(Call.CurrentBaggage);
        baggage = Hops == 0 ? baggage : baggage.With(BaggageTag.Hops, $"{Hops}");
        var context = Context.Named(ambient?.NamedKey) with
        {
            Baggage = rule.ReadsScopes ? rule.Read(baggage, ambient?.Sender?.Scope()) : baggage,
        };
        context = context.InTenant(SelectedTenant);
        return PartitionKeyText.IsTruncated(Call.PartitionKey)
            ? context.WithLongKey(CallKey.FindLongText(Call))
            : context;
    }

    public HeldLocks EnsureLocks()
    {
        var locks = Locks ?? Publish(ref Rare.Locks, Contention.CreateLocks(IsAtomic));

        // A function that runs past its deadline can request its first lock after ReleaseLocks.
        if (Volatile.Read(ref _areLocksReleased))
        {
            locks.ReleaseAll();
        }

        return locks;
    }

    /// <inheritdoc cref="HeldLocks.ReleaseAll"/>
    public void ReleaseLocks(PartitionId? removedIn = null)
    {
        Interlocked.Exchange(ref _areLocksReleased, true);
        Locks?.ReleaseAll(removedIn);
    }

    /// <summary>
    /// Waits until all data that the function may have read is durable. Must be called before the
    /// function has an effect outside of its partition.
    /// </summary>
    public async ValueTask ConfirmAsync(CancellationToken ct)
    {
        await (Transaction?.ConfirmAsync() ?? default);
        if (!IsEarly || Commits.Engine is not IEarlyEvents early)
        {
            return;
        }

        try
        {
            await early.ConfirmAsync(Call.Home, revision: 0, ct);
        }
        catch (StorageException failure)
        {
            throw CommitFailures.ToException(failure);
        }
    }

    /// <exception cref="InvocationRefusedException">The run <see cref="DiscardsEffects"/>.</exception>
    public void BeginLastingEffect()
    {
        if (DiscardsEffects)
        {
            throw new InvocationRefusedException(
                InvocationStatus.NotCallable,
                $"'{Call.Address}' runs again for its lost output, and unlike its first run makes a call or "
                    + "an immediate commit. Set DurableOutput or 'durable_output: true'."
            );
        }

        HasLastingEffects = true;
    }

    public void AddFetched(long bytes) => Interlocked.Add(ref Rare.FetchedBytes, bytes);

    public void ExpectLogs() => _function.Sampler.ExpectLogs();

    /// <summary>Keeps the run from data that has replaced its own. Call this after a read.</summary>
    public void ThrowIfDeleted()
    {
        if (
            (_function.App.IsDeleted ? KvRejection.Removed(Call.Address.App) : ClosedReason) is
            { } reason
        )
        {
            throw new InvocationRefusedException(InvocationStatus.Unavailable, reason);
        }
    }

    /// <summary>Keeps a commit without the run's origin from passing an import or an erasure.</summary>
    public void RequireOpen(Commit commit)
    {
        if (
            Commits.SystemCommits.Guard(
                commit,
                Catalog,
                Call.Address.App,
                Context.Baggage.Tenant,
                Call.PartitionKey,
                _began
            ) is
            { } closed
        )
        {
            throw new InvocationRefusedException(InvocationStatus.Unavailable, closed.Reason!);
        }
    }

    public void ThrowIfEnded()
    {
        if (HasEnded)
        {
            throw ClosedHost.CreateException();
        }
    }

    public void Dispose()
    {
        HasEnded = true;
        EarlyRead?.Set(null);
        Holds?.Release();
        Transaction?.Dispose();
        Transaction = null;
        _held.Close(Contention.Memory, Call.Address.App);
        Call.HeldBytes = 0;
        if (Call.NextMemoryWeight > 0)
        {
            _call.Pending?.MemoryWeight = Call.NextMemoryWeight;
        }

        Detach<IRunMemory>()?.Release();
    }

    private static T Publish<T>(ref T? slot, T created)
        where T : class => Interlocked.CompareExchange(ref slot, created, null) ?? created;
}
