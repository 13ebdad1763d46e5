using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Binary;

namespace Waverless.Runtime;

/// <summary>Kinds of instances that run the invocations of an app.</summary>
public enum InstanceKind
{
    /// <summary>
    /// An instance that runs one invocation at a time, such as a WebAssembly instance.
    /// </summary>
    Owned,

    /// <summary>A process that runs many invocations concurrently.</summary>
    Shared,

    /// <summary>Code in the host process that needs no instance, such as a .NET delegate.</summary>
    Managed,
}

/// <summary>Settings of a manifest that have an effect only if the runtime supports them.</summary>
[Flags]
public enum RuntimeSettings
{
    /// <summary>None of the settings.</summary>
    None = 0,

    /// <summary><c>config</c>: functions can read their configuration values.</summary>
    Config = 1,

    /// <summary><c>sends</c>: functions can send messages.</summary>
    Sends = 2,

    /// <summary><c>value: at_event</c>: functions can read the value in a key event.</summary>
    ValueAtEvent = 4,

    /// <summary><c>batch</c>: the runtime processes all events of <c>Invocation.BeginEvents</c>.</summary>
    Batch = 8,

    /// <summary>These four settings. Later versions add none to this value.</summary>
    All = Config | Sends | ValueAtEvent | Batch,
}

/// <summary>Describes how a loaded app runs its invocations.</summary>
/// <param name="Kind">Kind of instance that runs the invocations.</param>
/// <param name="RunsSynchronously">
/// Whether <c>InvokeAsync</c> blocks the calling thread until the function has ended. Such an app
/// is called on a thread-pool thread only if the function is known to be short.
/// </param>
/// <param name="DefaultCommit">
/// Commit mode of functions whose manifest does not set one.
/// </param>
public sealed record AppTraits(InstanceKind Kind, bool RunsSynchronously, CommitMode DefaultCommit)
{
    private readonly Uncompared<IPayloadTypes> _payloadTypes;

    /// <summary>
    /// Whether the app has its own HTTP server, which receives the requests for functions with
    /// <c>call: direct</c>. Without a server, these functions are called like all others.
    /// </summary>
    /// <remarks>The runtime passes these requests to <c>IInvocationHost.ForwardHttpAsync</c>.</remarks>
    public bool ServesHttp { get; init; }

    /// <summary>Settings that the app's manifest may use. Others cause the app to be rejected.</summary>
    /// <remarks>
    /// Unless the kind is <see cref="InstanceKind.Owned"/>, an unsupported <c>batch</c> causes only a
    /// warning, and its events run one by one.
    /// </remarks>
    /// <value>Default: all except <see cref="RuntimeSettings.Batch"/>.</value>
    public RuntimeSettings SupportedSettings { get; init; } =
        RuntimeSettings.All & ~RuntimeSettings.Batch;

    /// <summary>
    /// Whether the runtime ends every invocation at its deadline or cancellation, whatever the function
    /// does.
    /// </summary>
    /// <remarks>
    /// If false, the node supervises each invocation: it ends a late invocation itself, and gives a
    /// synchronous app threads of its own. If true, the node saves this work, and a synchronous app shares
    /// the threads and processors of WebAssembly functions. An invocation that hangs then blocks them.
    /// </remarks>
    public bool EnforcesDeadlines { get; init; }

    /// <summary>
    /// Whether the app's functions can cause side effects only through <c>IInvocationHost</c>. Such
    /// a function can start early, before its triggering event is durable.
    /// </summary>
    public bool IsContained { get; init; }

    /// <summary>Whether the runtime applies <c>http_out</c>, <c>secrets</c> and <c>wasi</c>.</summary>
    internal bool IsSandboxed { get; init; }

    /// <summary>Whether functions return strings and bytes as JSON values, as scripts do.</summary>
    internal bool ReturnsJson { get; init; }

    /// <summary>Null if the app is not a script.</summary>
    internal IScriptTypes? Script { get; init; }

    /// <summary>Null if the app is not .NET code of the host. Takes no part in equality.</summary>
    internal IPayloadTypes? PayloadTypes
    {
        get => _payloadTypes.Value;
        init => _payloadTypes = new(value);
    }

    /// <summary>Storage quota if neither the manifest nor the host sets one. Null if unlimited.</summary>
    internal AppQuota? DefaultQuota { get; init; }

    /// <summary>Returns whether this thread has enough stack for a function. Null if unknown.</summary>
    internal Func<bool>? HasStackRoom { get; init; }

    /// <summary>Probable mistakes in the app, for the user who deploys it.</summary>
    internal ImmutableArray<string> Warnings { get; init; } = [];

    /// <summary>
    /// Whether functions receive the query string and headers of HTTP requests, in
    /// <c>Invocation.HttpRequest</c>.
    /// </summary>
    public bool ReadsRequests { get; init; }

    /// <summary>Whether functions receive the user of HTTP requests, in <c>Invocation.User</c>.</summary>
    public bool ReadsUser { get; init; }

    /// <summary>
    /// Names of the functions that read parameters from the query string in addition to their
    /// payload.
    /// </summary>
    internal ImmutableArray<string> QueryReaders { get; init; } = [];

    /// <inheritdoc cref="GuestHttp"/>
    internal GuestHttp Http { get; init; }

    /// <summary>Names of the functions that read their payload while it arrives.</summary>
    internal ImmutableArray<string> StreamReaders { get; init; } = [];

    /// <summary>
    /// For each function name, the request headers that the function reads and whether it reads the user.
    /// Functions that read neither are omitted.
    /// </summary>
    internal ImmutableDictionary<string, RequestNeeds> RequestReaders { get; init; } =
        ImmutableDictionary<string, RequestNeeds>.Empty;

    /// <summary>Masks the values of the app's <c>secrets</c>. Null if it has none.</summary>
    internal SecretMask? Secrets { get; init; }

    /// <summary>Whether a replay is refused if it would lack headers, a user or a partition key.</summary>
    internal bool ReplayNeedsCaller { get; init; }

    /// <summary>Names of the functions that cannot read their payload.</summary>
    internal ImmutableHashSet<string> WithoutPayload { get; init; } = [];

    /// <summary>
    /// Time after which an unused instance is stopped. Null to use the node's setting.
    /// </summary>
    public TimeSpan? IdleTimeout { get; init; }
}

/// <summary>An app whose functions declare the .NET types of their payloads.</summary>
internal interface IPayloadTypes
{
    /// <summary>Describes an object of which a function would get no member. Otherwise null.</summary>
    string? FindMismatch(int function, in TypedValue sent, ReadOnlyMemory<byte> json);

    /// <summary>Describes why a function cannot read a value of its own type. Otherwise null.</summary>
    string? FindUnreadable(int function, Type sent, ReadOnlySpan<byte> json);
}
