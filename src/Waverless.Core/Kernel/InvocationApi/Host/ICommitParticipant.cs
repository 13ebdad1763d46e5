using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Adds records to the commit that ends an atomic run.</summary>
/// <remarks>An <see cref="InvocationRefusedException"/> fails the run, and nothing is committed.</remarks>
internal interface ICommitParticipant
{
    /// <summary>Whether the run must commit even if its function has written nothing.</summary>
    bool NeedsCommit => false;

    /// <summary>Returns bytes that are equal for repeats of a call that takes effect once, or null.</summary>
    byte[]? IdentifyCall(PartitionId home) => null;

    /// <summary>Checks the function's result before the commit is built.</summary>
    void Prepare(in InvocationResult result) { }

    /// <summary>Adds operations and conditions. Called again if the commit is rebuilt.</summary>
    void Append(Commit commit, PartitionId home, in InvocationResult result) { }

    /// <summary>Returns the run's result after one of the participant's conditions has failed.</summary>
    /// <returns>Null to report a lost lock.</returns>
    InvocationResult? Explain(in CommitResult failure) => null;

    /// <summary>Returns an error response in the form in which it is stored without the commit.</summary>
    InvocationResult KeepAfterRollback(in InvocationResult response) => response;

    /// <summary>Called after the commit has taken effect. Must not throw.</summary>
    void Committed(PartitionId home) { }
}
