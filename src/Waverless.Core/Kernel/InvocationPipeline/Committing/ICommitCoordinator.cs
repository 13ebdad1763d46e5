using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Ends a run that also has effects outside the store, which take effect with its commit.</summary>
/// <remarks>At most one coordinator can be attached to a run. Its commit is never repeated.</remarks>
internal interface ICommitCoordinator
{
    /// <summary>Commits the run's writes and the external effects together, or discards both.</summary>
    ValueTask<FunctionOutcome> FinishAsync(InvocationResult result);

    /// <summary>Makes the external effects a part of the commit.</summary>
    void Bind(Commit commit);

    /// <summary>Returns the outcome of a rejected commit. Null for the usual outcome.</summary>
    FunctionOutcome? Explain(in CommitResult rejected);
}
