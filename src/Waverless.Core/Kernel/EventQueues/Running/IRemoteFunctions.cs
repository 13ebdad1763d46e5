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
    /// <summary>Returns whether another running node has a function, or may have it.</summary>
    bool Exists(FunctionAddress function);

    /// <summary>
    /// Returns whether this node must store the declared records of an app although another node owns
    /// them, because that node does not have the app.
    /// </summary>
    bool StoresDeclarationsOf(string app);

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
