using System.Security.Claims;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Invocations;

/// <summary>
/// One attempt to run a function, as passed to a runtime. Valid until the attempt has ended.
/// </summary>
public sealed class Invocation : IStrand, IInvocationStart
{
    private FunctionAddress _address;
    private FunctionManifest _function = null!;
    private int _functionIndex;
    private Payload _payload;
    private EventRecord? _event;
    private TriggerKind _trigger;
    private Deadline _deadline;
    private Details? _details;

    /// <summary>Id of the attempt, unique on this node. Used in logs.</summary>
    public required ulong Id { get; init; }

    /// <summary>Address of the function.</summary>
    public required FunctionAddress Address
    {
        get => _address;
        init => _address = value;
    }

    /// <summary>Manifest of the function.</summary>
    public required FunctionManifest Function
    {
        get => _function;
        init => _function = value;
    }

    /// <summary>
    /// Index of the function in its app's manifest. Used to access precomputed tables.
    /// </summary>
    public required int FunctionIndex
    {
        get => _functionIndex;
        init => _functionIndex = value;
    }

    /// <summary>
    /// Home partition of the invocation: the partition in which an atomic function commits.
    /// </summary>
    public required PartitionId Home { get; init; }

    /// <summary>Partition key of the invocation, as it appears in keys. Null if it has none.</summary>
    public string? PartitionKey { get; internal set; }

    /// <summary>Key for fairness and per-key limits. Null if there is none.</summary>
    public string? FairnessKey => Context.FairnessKey ?? FairnessKeys.Of(PartitionKey);

    /// <summary>Priority of the event or of the calling function. Normal if there is neither.</summary>
    public MessagePriority Priority => (MessagePriority)Context.Priority;

    /// <summary>Trigger that started the function.</summary>
    public required TriggerKind Trigger
    {
        get => _trigger;
        init => _trigger = value;
    }

    /// <summary>
    /// Input of the function: the HTTP body or query string, the caller's payload, the message, or
    /// the key that triggered the function. For synchronous runtimes, the payload is always bytes
    /// and never a stream.
    /// </summary>
    public required Payload Payload
    {
        get => _payload;
        init => _payload = value;
    }

    /// <summary>
    /// HTTP request that started the function. Null if there is none. Complete only if the app has
    /// <see cref="AppTraits.ReadsRequests"/> and the request is not <see cref="IsDirect">direct</see>.
    /// </summary>
    public IncomingRequest? HttpRequest =>
        App?.Manifest is { Confinement: not null, Boundary: { } boundary }
            ? IncomingRequest.Of(this)?.Within(boundary)
            : IncomingRequest.Of(this);

    /// <summary>
    /// User for whom the function was called. Null if there is none. An HTTP request has a user only if
    /// the app has <see cref="AppTraits.ReadsUser"/> and the request is not direct.
    /// </summary>
    public ClaimsPrincipal? User =>
        RequestInput
            .ValuesOf(Event is { } queued ? WithInput(Payload.From(queued.Payload)) : this)
            ?.User;

    /// <summary>
    /// Whether the runtime must pass the request to <see cref="IInvocationHost.ForwardHttpAsync"/>.
    /// </summary>
    public bool IsDirect => Exchange is not null;

    /// <summary>
    /// Whether the node discards the function's commit. The invocation must leave no other effects, for
    /// example in an instance that is reused.
    /// </summary>
    public bool IsDryRun => Replay?.Preview is not null;

    /// <summary>Whether the invocation processes a batch, in which each event can fail separately.</summary>
    public bool IsBatch => Batch is not null;

    /// <summary>Events that started the function. Several only in a batch, and none for a call.</summary>
    public IReadOnlyList<FunctionEvent> Events =>
        Batch?.Only is { } only
            ? [only]
            : Batch?.Events ?? (Event is { } single ? [new FunctionEvent(single, EventId)] : []);

    /// <summary>Time by which the attempt must end.</summary>
    public required Deadline Deadline
    {
        get => _deadline;
        init => _deadline = value;
    }

    /// <summary>
    /// Event that started the function. Null for HTTP requests and for calls by functions or host
    /// code.
    /// </summary>
    public EventRecord? Event
    {
        get => _event;
        init => _event = value;
    }

    /// <summary>Id of the event. It is the same for all attempts.</summary>
    public EventId EventId { get; init; }

    /// <summary>Number of the attempt, starting at 1.</summary>
    public int Attempt { get; init; } = 1;

    /// <summary>
    /// Batch of events that the invocation processes. Null unless the function has the <c>batch</c>
    /// setting.
    /// </summary>
    internal EventBatch? Batch
    {
        get => _details?.Batch;
        init => DetailsFor(value is not null)?.Batch = value;
    }

    /// <summary>
    /// Whether an event or a batch of events started the function. If so, a failed attempt is retried.
    /// </summary>
    internal bool IsEventTriggered => Event is not null || Batch is not null;

    /// <summary>
    /// Current attempt of the job that this invocation runs. Null if the invocation does not run a
    /// job, or if the job belongs to another node.
    /// </summary>
    internal IEventAttempt? Run
    {
        get => _details?.Run;
        init => DetailsFor(value is not null)?.Run = value;
    }

    /// <summary>Cascade of the invocation and its depth in the cascade.</summary>
    public CascadeRef Cascade { get; init; }

    /// <summary>Trace that the invocation continues.</summary>
    public TraceRef Trace
    {
        get => Context.Trace;
        init => Context = Context with { Trace = value };
    }

    /// <summary>Headers that the sender has set or inherited. These are not HTTP headers.</summary>
    /// <remarks>Names ignore case. A batch has those of its current event, or else the common ones.</remarks>
    public IReadOnlyDictionary<string, string> Headers => CurrentBaggage.Headers;

    /// <summary>
    /// Id of the signed-in user whose request has led to the work: the claim <c>sub</c>, the name
    /// identifier or the name. Null if there is no such user.
    /// </summary>
    /// <remarks>An id of more than 1,024 characters is refused.</remarks>
    public string? CallerId => CurrentBaggage[BaggageTag.Caller];

    internal Baggage CurrentBaggage => Batch is { } batch ? BaggageIn(batch) : Context.Baggage;

    /// <summary>The received context. A workflow replaces that of its message with its own.</summary>
    internal WorkContext Context { get; set; }

    /// <summary>Whether the event's priority applies only to this invocation.</summary>
    internal bool HasOwnPriority { get; init; }

    /// <summary>The context of work that the invocation starts.</summary>
    internal WorkContext Inherited =>
        (
            App?.Manifest.HasTenants != true && Tenant is null
                ? Context.OrImplied(
                    App?.Manifest.Confinement is { HasScheduling: false }
                        ? Address.App
                        : PartitionKey
                )
                : (Context with { FairnessKey = null, Baggage = Own(Context.Baggage) }).OrImplied(
                    Tenant
                )
        ) with
        {
            Access = Function.SpansTenants ? TenantAccess.Across : default,
            Priority = HasOwnPriority ? EventPosition.NormalPriority : Context.Priority,
            FollowsEvent = Context.FollowsEvent || Event is not null,
        };

    /// <summary>The tenant in normal form. Null if there is none, and across tenants.</summary>
    internal string? Tenant =>
        App?.Manifest.HasTenants != true ? Context.Baggage.Tenant : PartitionKey;

    /// <summary>Replaces the sender's tenant in received baggage with that of the invocation.</summary>
    internal Baggage Own(Baggage received) => received.With(BaggageTag.Tenant, Tenant);

    /// <summary>Whether the call came from another process. Used for tracing.</summary>
    internal bool IsFromOutside { get; init; }

    /// <summary>Whether a run has begun with middleware or endpoint filters.</summary>
    internal bool HasMiddleware { get; set; }

    /// <summary>Whether the current run counts as load of its partition.</summary>
    internal bool IsMetered { get; set; }

    /// <summary>Permit of the function's named limits. Null if this node has taken none.</summary>
    internal LimitPermit? Permit
    {
        get => _details?.Permit;
        set => DetailsFor(value is not null)?.Permit = value;
    }

    /// <summary>Stores the response for the caller in the function's commit. Null if none does.</summary>
    internal ICommitParticipant? Participant
    {
        get => _details?.Participant;
        set => DetailsFor(value is not null)?.Participant = value;
    }

    /// <summary>App version of the function. Calls within the app use the same version.</summary>
    internal DeployedApp? App { get; init; }

    /// <summary>
    /// Timestamp at which the current run began. It is updated when the function runs again after a
    /// conflict.
    /// </summary>
    internal long StartTimestamp { get; set; }

    /// <summary>
    /// Call that started the invocation. Null if an event or another function started it.
    /// </summary>
    internal InvocationRequest? Request
    {
        get => _details?.Request;
        init => DetailsFor(value is not null)?.Request = value;
    }

    /// <summary>
    /// Whether the function may run again after a conflict. False after it has used its caller's connection.
    /// </summary>
    internal bool CanRunAgain { get; set; } = true;

    /// <summary>Ticks for which the latest run waited for threads after its start.</summary>
    internal long QueuedTicks { get; set; }

    /// <summary>Whether further runs test their database connection with a round trip.</summary>
    internal bool TestsConnections { get; set; }

    /// <summary>
    /// Whether a module or component blocks its thread for its latest call. Null for other functions.
    /// </summary>
    internal bool? BlocksForCall { get; set; }

    /// <summary>Number of consecutive conflicts that have ended long runs.</summary>
    internal byte LongConflicts { get; set; }

    /// <summary>HTTP request to which the app responds itself. Null if there is none.</summary>
    internal IHttpExchange? Exchange => Request?.Exchange;

    /// <summary>
    /// Time by which the app must begin its response. Set only if <see cref="IsDirect"/> is true.
    /// </summary>
    public Deadline ResponseDeadline
    {
        get => _details?.ResponseDeadline ?? default;
        init => DetailsFor(value != default)?.ResponseDeadline = value;
    }

    /// <summary>
    /// Address of the calling function. <c>default</c> if no function made the call.
    /// </summary>
    internal FunctionAddress CalledBy => Parent?.Address ?? RemoteCaller?.Address ?? default;

    /// <summary>The calling invocation. Null if there is none on this node.</summary>
    internal Invocation? Parent => CallingStrand?.Call;

    /// <summary>Memory that the invocation's sandbox needs from the node's budget.</summary>
    internal long SandboxBytes { get; set; }

    /// <summary>Memory that the invocation holds of the node's budget, outside its sandbox.</summary>
    internal long HeldBytes { get; set; }

    /// <summary>Memory of the invocation and of its callers that count toward the same app.</summary>
    internal long ChainBytes => SandboxBytes + HeldBytes + (CallerInApp?.ChainBytes ?? 0);

    /// <summary>The nearest caller on this node in the same app. Null if there is none.</summary>
    internal Invocation? CallerInApp
    {
        get
        {
            var caller = Parent;
            while (caller is not null && caller.Address.App != Address.App)
            {
                caller = caller.Parent;
            }

            return caller;
        }
    }

    /// <summary>Weight with which the call runs in its app's <see cref="MemoryQueue"/>, or 0.</summary>
    internal double MemoryWeight
    {
        get => _details?.MemoryWeight ?? 0;
        set => DetailsFor(value > 0)?.MemoryWeight = value;
    }

    /// <summary>Weight for a further run. 0 unless the call or a callee was refused memory.</summary>
    internal double NextMemoryWeight
    {
        get => _details?.NextMemoryWeight ?? 0;
        set => DetailsFor(value > 0)?.NextMemoryWeight = value;
    }

    /// <summary>The value of <see cref="MemoryQueue.IsInsideTurn"/> for the caller.</summary>
    internal bool IsInsideMemoryTurn
    {
        get => _details?.IsInsideMemoryTurn ?? false;
        set => DetailsFor(value)?.IsInsideMemoryTurn = value;
    }

    /// <summary>Whether no caller can have a turn in a <see cref="MemoryQueue"/>.</summary>
    internal bool CanQueueForMemory =>
        RemoteCaller is null
        && !IsInsideMemoryTurn
        && LocalCaller is null or { App.Traits.IsSandboxed: false, CanQueueForMemory: true };

    /// <summary>Whether waits can move the deadline. A deadline that a caller has set stands.</summary>
    internal bool CanExtendDeadline => CallDepth == 0 && Request?.Timeout is null;

    private Invocation? LocalCaller => Parent ?? Request?.Sender?.Call;

    /// <summary>The first script or guest among the callers on this node, or else this call.</summary>
    private Invocation OutermostGuest =>
        LocalCaller?.OutermostGuest is { App.Traits.IsSandboxed: true } outer ? outer : this;

    /// <summary>The part of <see cref="Parent"/> that has made the call.</summary>
    internal IStrand? CallingStrand
    {
        get => _details?.CallingStrand;
        init => DetailsFor(value is not null)?.CallingStrand = value;
    }

    Invocation IStrand.Call => this;

    IStrand? IStrand.Outer => CallingStrand;

    LimitPermit? IStrand.Permit => Permit;

    /// <remarks>A guest can block for a call that it has passed to another thread.</remarks>
    internal ThreadShare ThreadShare =>
        new(
            Address.App,
            Address.Function,
            Depth: Parent is { BlocksForCall: false } ? CallDepth : Request?.Sender?.Depth ?? 0
        );

    /// <summary>Whether the invocation shares the concurrency slot of one of its callers.</summary>
    internal bool SharesSlot { get; init; }

    /// <summary>
    /// The function's concurrency limiter. Null if the invocation does not hold its own slot in that
    /// limiter.
    /// </summary>
    internal Gate? Gate => SharesSlot ? null : Deployed?.Gate;

    /// <summary>
    /// Reason why the invocation, or a function that it called, last waited. Null if neither has waited.
    /// </summary>
    internal IWaitReason? WaitReason
    {
        get => _details?.WaitReason;
        set => DetailsFor(value is not null)?.WaitReason = value;
    }

    /// <summary>Null if the invocation has no app.</summary>
    internal DeployedFunction? Deployed =>
        Request?.Code?.FunctionIn(App!) ?? App?.Functions.GetValueOrDefault(Address.Function);

    /// <inheritdoc cref="DeployedFunction.HasExternalTransaction"/>
    internal bool HasExternalTransaction => Deployed is { HasExternalTransaction: true };

    /// <summary>Null unless a run has given way in a deadlock with the database.</summary>
    internal FirstClaims? FirstClaims
    {
        get => _details?.FirstClaims;
        set => DetailsFor(value is not null)?.FirstClaims = value;
    }

    /// <summary>
    /// Sentence for error messages that describes what the invocation waited for. Empty if it did
    /// not wait.
    /// </summary>
    internal string WaitReasonText => WaitReason is { } blocked ? $" {blocked.Describe()}." : "";

    /// <summary>The calling function. Null if there is none on another node.</summary>
    internal RemoteCaller? RemoteCaller
    {
        get => _details?.RemoteCaller;
        init => DetailsFor(value is not null)?.RemoteCaller = value;
    }

    /// <summary>The input for the history, if the event only refers to it. Otherwise null.</summary>
    internal LoadedInput? LoadedInput
    {
        get => _details?.LoadedInput;
        set => DetailsFor(value is not null)?.LoadedInput = value;
    }

    /// <summary>The query string of a <see cref="LoadedInput"/>. Null if there is none.</summary>
    internal string? LoadedQuery
    {
        get => _details?.LoadedQuery;
        set => DetailsFor(value is not null)?.LoadedQuery = value;
    }

    /// <summary>The blob of a large message that the function reads as a stream. Otherwise null.</summary>
    internal KvBlobReader? StoredInput
    {
        get => _details?.StoredInput;
        set => DetailsFor(value is not null)?.StoredInput = value;
    }

    /// <summary>Maximum size of a streamed payload. An input that the node has loaded has no limit.</summary>
    internal long StreamBytesMax => LoadedInput is null ? Function.Limits.Body : long.MaxValue;

    /// <summary>Length of a streamed payload. Null if it is unknown.</summary>
    internal long? StreamBytes =>
        LoadedInput?.Stream?.Length ?? StoredInput?.Length ?? Request?.StreamBytes;

    /// <summary>Receives the response in parts. Null if the runtime must collect the response.</summary>
    internal IResponseSink? Sink
    {
        get => _details?.Sink ?? Request?.Sink;
        set => DetailsFor(value is not null)?.Sink = value;
    }

    /// <summary>Options of a manual replay. Null if the invocation is not a replay.</summary>
    internal Replay? Replay
    {
        get => _details?.Replay;
        init => DetailsFor(value is not null)?.Replay = value;
    }

    /// <summary>
    /// Number of nested synchronous calls that led to the invocation. 0 if no function called it.
    /// </summary>
    public int CallDepth { get; init; }

    /// <summary>
    /// Enumerates the events to process. In a batch, writes belong to the current event and are discarded
    /// by its <see cref="FunctionEvent.Fail"/>. Later events with the key of a failed event are skipped.
    /// </summary>
    public IEnumerable<FunctionEvent> BeginEvents()
    {
        foreach (var item in Events)
        {
            if (
                Batch is not { } batch
                || (
                    !batch.IsSplit && item.Index < batch.Events.Count && batch.Succeeded(item.Index)
                )
            )
            {
                Batch?.Begin(item);
                yield return item;
            }
        }

        Batch?.Visited = Batch.Only;
    }

    /// <summary>Moves the deadline by the time for which the function has waited for the node.</summary>
    internal void ExtendDeadline(long ticks) => _deadline = new(_deadline.Timestamp + ticks);

    /// <summary>Returns whether the call may take the memory that it would get on an idle node.</summary>
    /// <param name="budget">The budget that has the memory.</param>
    /// <param name="bytes">All memory that the call and its callers in the app hold and ask for.</param>
    internal bool RunsAloneWithin(SandboxBudget budget, long bytes) =>
        OutermostGuest.MemoryWeight >= 1 && bytes <= budget.ShareBytesMax;

    /// <summary>Doubles the weight of the call's next run, and of its function's next calls.</summary>
    /// <inheritdoc cref="RunsAloneWithin" path="/param"/>
    internal void OnMemoryRefused(SandboxBudget budget, long bytes)
    {
        var call = OutermostGuest;
        var needed = (double)bytes / budget.ShareBytesMax;
        var weight = Math.Min(1, 2 * Math.Max(needed, call.MemoryWeight));
        call.NextMemoryWeight = Math.Max(weight, call.NextMemoryWeight);

        // An input that can never fit is no reason to slow down the function's other calls.
        if (needed <= 1)
        {
            call.App?.EnsureMemoryQueue().Raise(call.Address.Function, weight);
        }
    }

    /// <summary>Replaces a stream that a run has read from, for the next run and the history.</summary>
    internal void KeepInput(in Payload input) => _payload = input;

    /// <summary>Replaces the message, and with it the payload, that the function's code sees.</summary>
    internal void Present(EventRecord message)
    {
        _event = message;
        _payload = Payload.From(message.Payload);
    }

    /// <summary>Returns a copy whose input is another event of the batch.</summary>
    internal Invocation WithEvent(FunctionEvent item)
    {
        var record = item.Record;
        var copy = WithInput(
            Payload.From(record.Kind.IsKeyChange() ? record.LocalKey : record.Payload)
        );
        (copy._event, copy._trigger) = (record, record.Kind.ToTrigger());
        return copy;
    }

    /// <summary>Returns a copy that runs another function of the app within the same run.</summary>
    internal Invocation For(DeployedFunction code, FunctionManifest manifest)
    {
        var copy = WithInput(_payload);
        copy._address = code.Address;
        copy._function = manifest;
        copy._functionIndex = code.Index;
        copy.HasMiddleware = false;
        return copy;
    }

    /// <summary>Returns a copy with another payload.</summary>
    internal Invocation WithInput(in Payload input)
    {
        var copy = (Invocation)MemberwiseClone();
        (copy._payload, copy._details) = (input, _details?.Copy());
        return copy;
    }

    // The thread of a called function can set the wait reason.
    private Details? DetailsFor(bool hasValue) =>
        hasValue ? LazyInitializer.EnsureInitialized(ref _details, static () => new()) : _details;

    private Baggage BaggageIn(EventBatch batch) =>
        batch.IsInEvent
            ? batch
                .Pending[batch.Current]
                .Record.Context.Baggage.With(BaggageTag.Scoped, Context.Baggage.Scoped)
            : Context.Baggage;

    /// <summary>The values that the invocation of a plain event does not have.</summary>
    private sealed class Details
    {
        public EventBatch? Batch { get; set; }

        public IEventAttempt? Run { get; set; }

        public LimitPermit? Permit { get; set; }

        public ICommitParticipant? Participant { get; set; }

        public InvocationRequest? Request { get; set; }

        public IStrand? CallingStrand { get; set; }

        public IWaitReason? WaitReason { get; set; }

        public FirstClaims? FirstClaims { get; set; }

        public RemoteCaller? RemoteCaller { get; set; }

        public Replay? Replay { get; set; }

        public LoadedInput? LoadedInput { get; set; }

        public string? LoadedQuery { get; set; }

        public KvBlobReader? StoredInput { get; set; }

        public IResponseSink? Sink { get; set; }

        public Deadline ResponseDeadline { get; set; }

        public bool IsInsideMemoryTurn { get; set; }

        public double MemoryWeight { get; set; }

        public double NextMemoryWeight { get; set; }

        public Details Copy() => (Details)MemberwiseClone();
    }
}

/// <summary>An input that was read from the store in place of the payload of an event.</summary>
/// <param name="Name">Names the input in the history, as UTF-8.</param>
/// <param name="Payload">The input that the function has received.</param>
internal sealed record LoadedInput(ReadOnlyMemory<byte> Name, Payload Payload)
{
    /// <summary>The source of a payload that is a stream. It can be read synchronously. Or null.</summary>
    public Stream? Stream { get; init; }
}

/// <summary>A function on another node that waits for an invocation.</summary>
/// <param name="Address">Address of the function.</param>
/// <param name="Chain">The waiting invocations, with the direct caller first. Null if unknown.</param>
internal sealed record RemoteCaller(FunctionAddress Address, IReadOnlyList<InvocationRef>? Chain);
