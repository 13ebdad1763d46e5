using System.Collections.Immutable;
using Waverless.Apps;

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

    /// <summary>A .NET delegate in the host process.</summary>
    Managed,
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
    /// <summary>
    /// Whether the app has its own HTTP server, which receives the requests for functions with
    /// <c>call: direct</c>. Without a server, these functions are called like all others.
    /// </summary>
    internal bool ServesHttp { get; init; }

    /// <summary>
    /// Whether the app's functions can cause side effects only through <c>IInvocationHost</c>. Such
    /// a function can start early, before its triggering event is durable.
    /// </summary>
    internal bool IsContained { get; init; }

    /// <summary>
    /// Whether functions receive the query string and headers of HTTP requests.
    /// </summary>
    internal bool ReadsRequests { get; init; }

    /// <summary>
    /// Names of the functions that read parameters from the query string in addition to their
    /// payload.
    /// </summary>
    internal ImmutableArray<string> QueryReaders { get; init; } = [];

    /// <summary>Names of the functions that read their payload while it arrives.</summary>
    internal ImmutableArray<string> StreamReaders { get; init; } = [];

    /// <summary>
    /// For each function name, the request headers that the function reads and whether it reads the user.
    /// Functions that read neither are omitted.
    /// </summary>
    internal ImmutableDictionary<string, RequestNeeds> RequestReaders { get; init; } =
        ImmutableDictionary<string, RequestNeeds>.Empty;

    /// <summary>Names of the functions that cannot read their payload.</summary>
    internal ImmutableHashSet<string> WithoutPayload { get; init; } = [];

    /// <summary>
    /// Time after which an unused instance is stopped. Null to use the node's setting.
    /// </summary>
    internal TimeSpan? IdleTimeout { get; init; }
}
