using Waverless.Apps;
using Waverless.Events;

namespace Waverless.Invocations;

/// <summary>
/// A function that calls another function. The calling function may run on another node.
/// </summary>
/// <param name="Address">Address of the calling function.</param>
/// <param name="CallDepth">
/// Number of nested synchronous calls that led to the calling function.
/// </param>
/// <param name="Deadline">Deadline of the calling function.</param>
/// <param name="Cascade">Cascade that the calling function belongs to.</param>
internal readonly record struct Caller(
    FunctionAddress Address,
    int CallDepth,
    Deadline Deadline,
    CascadeRef Cascade
)
{
    /// <summary>Number of times the call was forwarded between nodes.</summary>
    public int Hops { get; init; }

    /// <summary>Partition key for the called function. Null if the caller gives none.</summary>
    public string? PartitionKey { get; init; }

    /// <summary>The caller's partition key before it was converted. Null if there is none.</summary>
    public string? GivenKey { get; init; }

    /// <summary>App version of the caller. Null if the caller runs on another node.</summary>
    public DeployedApp? App { get; init; }

    /// <summary>The calling invocation. Null if it runs on another node.</summary>
    public Invocation? Invocation => Strand?.Call;

    /// <summary>The part of <see cref="Invocation"/> that makes the call.</summary>
    public IStrand? Strand { get; init; }

    /// <summary>
    /// The calling invocation and the invocations that wait for it, if they run on other nodes.
    /// Otherwise null.
    /// </summary>
    public IReadOnlyList<InvocationRef>? RemoteChain { get; init; }

    public static Caller Of(Invocation call) =>
        new(call.Address, call.CallDepth, call.Deadline, call.Cascade)
        {
            App = call.App,
            Strand = call,
        };

    /// <summary>
    /// Returns the app version in which to look up a called function, or null to use the current
    /// version. Calls within an app stay in the caller's version, so that a request never uses two
    /// versions.
    /// </summary>
    public DeployedApp? VersionFor(FunctionAddress callee) =>
        callee.App == Address.App ? App : null;
}
