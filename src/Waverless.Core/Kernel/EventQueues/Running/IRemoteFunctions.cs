using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// The functions that other nodes have and this node lacks, for example during a rolling update.
/// Thread-safe.
/// </summary>
internal interface IRemoteFunctions
{
    /// <summary>Name of this node's program, which all its versions share.</summary>
    string Program { get; }

    /// <summary>Returns whether another running node has a function, or may have it.</summary>
    bool Exists(FunctionAddress function);

    /// <summary>Returns whether another running node has a function whose timers enqueue jobs.</summary>
    bool IsJob(FunctionAddress function);

    /// <summary>
    /// Returns whether this node must store the declared records of an app although another node owns
    /// them, because that node does not have the app or runs another program.
    /// </summary>
    bool StoresDeclarationsOf(string app);

    /// <summary>
    /// Returns whether a running node of another program decides about the declared timer of a function.
    /// </summary>
    bool IsTimerOfOtherProgram(FunctionAddress function);

    /// <summary>Returns whether a node runs a version of an app that is newer than this node's.</summary>
    /// <param name="app">Name of the app.</param>
    /// <param name="version">Hash of the version.</param>
    /// <param name="own">Hash of this node's version.</param>
    bool RunsNewer(string app, string version, string own);

    /// <summary>Returns whether a running node of another program has a version of an app.</summary>
    bool RunsAsOtherProgram(string app, string version);

    /// <summary>Runs an event on a node that has its function.</summary>
    /// <param name="function">Function to run.</param>
    /// <param name="pending">The event. This method sets its <c>MayHaveDuplicate</c> property.</param>
    /// <param name="home">Partition of the event.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>Null if no node has reported an outcome. The event must then run again.</returns>
    ValueTask<RemoteRun?> RunAsync(
        FunctionAddress function,
        PendingEvent pending,
        PartitionId home,
        CancellationToken ct
    );
}

/// <summary>The outcome of an event whose function exists only on another node.</summary>
internal readonly record struct RemoteRun(
    InvocationResult Result,
    bool CompletionCommitted,
    bool IsConflict,
    EventTarget Function
);
