using System.Diagnostics;
using System.Security.Claims;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Flow;

namespace Waverless.Invocations;

/// <summary>A call of a function by host code or by an HTTP request.</summary>
public sealed class InvocationRequest
{
    private RareParts? _rare;
    private string? _partitionKey;
    private TimeSpan? _timeout;

    /// <summary>Creates a call.</summary>
    /// <param name="function">Address of the function.</param>
    /// <param name="payload">Payload of the call.</param>
    public InvocationRequest(FunctionAddress function, Payload payload = default)
    {
        Function = function;
        Payload = payload;
    }

    /// <summary>Creates a call.</summary>
    /// <param name="function">Address of the function, as <c>app/function</c>.</param>
    /// <param name="payload">Payload of the call.</param>
    /// <exception cref="FormatException">
    /// The address does not have the form <c>app/function</c>.
    /// </exception>
    public InvocationRequest(string function, Payload payload = default)
        : this(FunctionAddress.Parse(function), payload) { }

    /// <summary>Address of the function.</summary>
    public FunctionAddress Function { get; }

    /// <summary>Payload of the call.</summary>
    public Payload Payload { get; private set; }

    /// <summary>Origin of the call.</summary>
    /// <value>Default: <see cref="TriggerKind.Host"/>.</value>
    public TriggerKind Trigger { get; init; } = TriggerKind.Host;

    /// <summary>Time limit for the call.</summary>
    /// <value>
    /// Default: the function's own <c>limits: timeout</c>, which is also the maximum.
    /// </value>
    public TimeSpan? Timeout
    {
        get => _timeout;
        init => _timeout = value;
    }

    /// <summary>Whether to wait until all invocations that the call starts have ended.</summary>
    public bool WaitForCascade { get; init; }

    /// <summary>
    /// Value that selects the home partition of the invocation. It is hashed like the placeholder
    /// of a key.
    /// </summary>
    /// <value>Default: null, which selects the key that the function declares, or else partition 0.</value>
    public string? PartitionKey
    {
        get => _partitionKey;
        init => _partitionKey = value;
    }

    /// <inheritdoc cref="Kv.MessageOptions.FairnessKey"/>
    /// <exception cref="ArgumentException">The key is invalid.</exception>
    public string? FairnessKey
    {
        get => _rare?.Context.FairnessKey;
        init => Context = Context.Named(FairnessKeys.Checked(value));
    }

    /// <inheritdoc cref="Kv.MessageOptions.Headers"/>
    public IReadOnlyDictionary<string, string> Headers
    {
        get => Baggage.Headers;
        init => Baggage = Baggage.WithHeaders(value);
    }

    /// <summary>The values that replace those of the sender.</summary>
    internal Baggage Baggage
    {
        get => Context.Baggage;
        init => Context = Context with { Baggage = value };
    }

    /// <summary>The named or inherited context. <see cref="ToContext"/> supplies the trace.</summary>
    internal WorkContext Context
    {
        get => _rare?.Context ?? default;
        init => _rare = value.IsEmpty ? _rare : (_rare ?? new()) with { Context = value };
    }

    /// <summary>
    /// Idempotency key. Calls by the same principal to the same function with the same key run only
    /// once. Later calls receive the response of the first one, as long as the key is stored (24 h
    /// by default). Failed calls are not stored. Only functions with <c>commit: atomic</c> support
    /// idempotency keys. Others reject the call with
    /// <see cref="InvocationStatus.IdempotencyKeyRefused"/>.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The caller is the signed-in user of an HTTP request, the <c>Principal</c> for host code, or the app of
    /// the calling function. The header <c>Idempotency-Key</c> can have quotation marks.
    /// </para>
    /// <para>
    /// Two JSON payloads of up to 1 MiB are equal if they differ only in white space or member order. A
    /// repetition is refused if only one of the requests has <c>Prefer: respond-async</c>. Other headers are
    /// not compared.
    /// </para>
    /// <para>
    /// The response has at most 8 MiB. If it was a <c>FunctionResponse.Blob</c> whose key has changed since,
    /// a repetition gets 409. A waiting repetition counts toward the function's <c>concurrency</c>. With
    /// <c>?wait=cascade</c>, it does not wait for work that the first call has started.
    /// </para>
    /// </remarks>
    /// <value>Default: null. Length: 1 to 255 UTF-8 bytes.</value>
    public string? IdempotencyKey
    {
        get => ReceiptKey;
        init => ReceiptKey = value;
    }

    /// <summary>Key under which the call's partition keeps the response. Null if it is not kept.</summary>
    internal string? ReceiptKey { get; init; }

    /// <summary>
    /// Identity of the caller to which the idempotency key belongs, such as a user name. Each principal
    /// has its own set of idempotency keys.
    /// </summary>
    /// <value>
    /// At most 1,024 bytes. Default: null. Calls without a principal share one set of idempotency
    /// keys per trigger kind. Each <see cref="User"/> has its own set.
    /// </value>
    public string? Principal { get; init; }

    /// <summary>
    /// User for whom host code calls the function. The function receives it in the same way as the
    /// user of an HTTP request. The user must satisfy the function's authorization policy.
    /// </summary>
    /// <value>Default: null.</value>
    public ClaimsPrincipal? User
    {
        get => Values?.User;
        init => Values = (Values ?? new RequestValues()) with { User = value };
    }

    /// <summary>The <see cref="User"/>, unless the call has inherited it with its tenant and owner.</summary>
    internal ClaimsPrincipal? NamedUser => Values is { IsUserInherited: true } ? null : User;

    /// <summary>
    /// Identifies the user who sent the HTTP request. Set only for calls that become a job. Null if
    /// there is no user.
    /// </summary>
    internal string? JobUser
    {
        get => _rare?.JobUser;
        init => _rare = value is null ? _rare : (_rare ?? new()) with { JobUser = value };
    }

    /// <summary>
    /// The function, if the caller has already found it in the catalog. Otherwise null.
    /// </summary>
    internal DeployedFunction? Target { get; init; }

    /// <summary>Method of the HTTP request. Null if the call is not an HTTP request.</summary>
    internal string? HttpMethod { get; init; }

    /// <summary>
    /// Path of the HTTP request, without the query string. Null if the call is not an HTTP request.
    /// </summary>
    internal string? HttpPath { get; init; }

    /// <summary>
    /// Query string and headers of the HTTP request. Null if the function does not read them
    /// (<see cref="Runtime.AppTraits.ReadsRequests"/>).
    /// </summary>
    internal HttpHead? HttpHead { get; init; }

    /// <summary>
    /// Route values, headers and user of the HTTP request. Null if the function reads none.
    /// </summary>
    internal RequestValues? Values { get; init; }

    /// <summary>Filters that need the HTTP request, and keep the call on this node. Usually null.</summary>
    internal IRunFilter? Filter
    {
        get => _rare?.Filter;
        init => _rare = value is null ? _rare : (_rare ?? new()) with { Filter = value };
    }

    /// <summary>Null unless the caller supplies the code. <see cref="Context"/> is then complete.</summary>
    internal ILocalCode? Code
    {
        get => _rare?.Code;
        init => _rare = value is null ? _rare : (_rare ?? new()) with { Code = value };
    }

    /// <summary>The files in the payload of an HTTP upload. Null for other calls.</summary>
    internal IAsyncEnumerable<UploadedFile>? Files
    {
        get => _rare?.Files;
        init => _rare = value is null ? _rare : (_rare ?? new()) with { Files = value };
    }

    /// <summary>Guest on this node that has sent the HTTP request. Null if there is none.</summary>
    internal HttpSender? Sender
    {
        get => _rare?.Sender;
        init => _rare = value is null ? _rare : (_rare ?? new()) with { Sender = value };
    }

    /// <summary>
    /// Receives a streamed response. Null if the response must be complete before it is sent.
    /// </summary>
    internal IResponseSink? Sink
    {
        get => _rare?.Sink;
        init => _rare = value is null ? _rare : (_rare ?? new()) with { Sink = value };
    }

    /// <summary>
    /// The value of <see cref="Principal"/> that earlier releases used for the same HTTP caller. Null if
    /// the value was the same.
    /// </summary>
    internal string? FormerPrincipal
    {
        get => _rare?.FormerPrincipal;
        init => _rare = value is null ? _rare : (_rare ?? new()) with { FormerPrincipal = value };
    }

    /// <summary>Hash of the headers that a repetition of the request must have too, or null.</summary>
    internal string? HeaderHash
    {
        get => _rare?.HeaderHash;
        init => _rare = value is null ? _rare : (_rare ?? new()) with { HeaderHash = value };
    }

    /// <summary>The <see cref="Principal"/> under a removed <c>SeparateTenants</c>, or null.</summary>
    internal string? SeparatedPrincipal
    {
        get => _rare?.SeparatedPrincipal;
        init =>
            _rare = value is null ? _rare : (_rare ?? new()) with { SeparatedPrincipal = value };
    }

    /// <summary>Declared length of an HTTP body that is still a stream. Null if it is unknown.</summary>
    internal long? StreamBytes
    {
        get => _rare?.StreamBytes;
        init => _rare = value is null ? _rare : (_rare ?? new()) with { StreamBytes = value };
    }

    /// <summary>Prefix before <see cref="HttpPath"/>, for links and cookies. Null if there is none.</summary>
    internal string? PathBase
    {
        get => _rare?.PathBase;
        init =>
            _rare = string.IsNullOrEmpty(value)
                ? _rare
                : (_rare ?? new()) with
                {
                    PathBase = value,
                };
    }

    /// <summary>Number of times the call was forwarded between nodes.</summary>
    internal int Hops { get; init; }

    /// <summary>Whether the call has followed its partition so often that it does not move again.</summary>
    internal bool IsLastAttempt => _rare is { IsLastAttempt: true };

    /// <summary>
    /// HTTP request to which the app sends the response itself. Null if there is none.
    /// </summary>
    internal IHttpExchange? Exchange { get; init; }

    /// <summary>
    /// Detects that the HTTP caller of a short function has disconnected. Monitoring starts only if
    /// the call takes longer than usual. Null if the call has no HTTP caller or is monitored from the
    /// start.
    /// </summary>
    internal IQuickCaller? QuickCaller { get; init; }

    /// <summary>Trace that the call continues.</summary>
    /// <value>Default: the trace of the current activity.</value>
    public ActivityContext? Trace { get; init; }

    /// <summary>Returns a copy of the call with another context.</summary>
    internal InvocationRequest With(in WorkContext context)
    {
        var copy = (InvocationRequest)MemberwiseClone();
        copy._rare = (_rare ?? new()) with { Context = context };
        return copy;
    }

    /// <summary>Returns the context with the trace that the call continues.</summary>
    internal WorkContext ToContext() =>
        Context with
        {
            Trace = TraceRef.From(Trace ?? Activity.Current?.Context ?? default),
        };

    /// <summary>Returns a copy of the call with another partition key and payload.</summary>
    internal InvocationRequest With(string? partitionKey, in Payload payload)
    {
        var copy = (InvocationRequest)MemberwiseClone();
        (copy._partitionKey, copy.Payload) = (partitionKey, payload);
        if (_partitionKey is not null && _partitionKey != partitionKey)
        {
            copy._rare = (_rare ?? new()) with { GivenKey = _partitionKey };
        }

        return copy;
    }

    /// <summary>The caller's partition key, if a node has converted it. Otherwise null.</summary>
    internal string? GivenKey
    {
        get => _rare?.GivenKey;
        init => _rare = value is null ? _rare : (_rare ?? new()) with { GivenKey = value };
    }

    /// <summary>Returns the call with the time that is left after it has waited.</summary>
    internal InvocationRequest After(TimeSpan waited)
    {
        if (_timeout is not { Ticks: > 0 } timeout || waited <= TimeSpan.Zero)
        {
            return this;
        }

        var copy = (InvocationRequest)MemberwiseClone();
        copy._timeout = TimeSpan.FromTicks(Math.Max(1, (timeout - waited).Ticks));
        return copy;
    }

    /// <summary>Returns a copy whose run commits even if another node owns its partition.</summary>
    internal InvocationRequest AsLastAttempt()
    {
        var copy = (InvocationRequest)MemberwiseClone();
        copy._rare = (_rare ?? new()) with { IsLastAttempt = true };
        return copy;
    }

    /// <summary>
    /// Parts that most calls lack. They share one field, so that those calls allocate less.
    /// </summary>
    private sealed record RareParts(
        string? JobUser = null,
        string? FormerPrincipal = null,
        string? SeparatedPrincipal = null,
        string? HeaderHash = null,
        IResponseSink? Sink = null,
        IRunFilter? Filter = null,
        long? StreamBytes = null,
        string? PathBase = null,
        HttpSender? Sender = null,
        WorkContext Context = default,
        bool IsLastAttempt = false,
        string? GivenKey = null,
        ILocalCode? Code = null,
        IAsyncEnumerable<UploadedFile>? Files = null
    );
}
