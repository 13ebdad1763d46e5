using Waverless.Kv;

namespace Waverless.Storage.Apply;

/// <summary>The steps that are performed for a commit.</summary>
internal enum ApplyMode
{
    /// <summary>Checks the commit, and writes its records.</summary>
    Whole,

    /// <summary>Only checks the commit.</summary>
    Check,

    /// <summary>Writes the records of a commit that was checked at its store time.</summary>
    Staged,
}

/// <summary>Kinds of decision about a commit.</summary>
internal enum ApplyOutcome
{
    /// <summary>The commit is accepted and its records are in the batch.</summary>
    Applied,

    /// <summary>The commit changes nothing. The result contains the reason.</summary>
    Decided,

    /// <summary>
    /// The commit depends on earlier commits in its group that are not written yet. The caller must
    /// write those commits and then apply this commit again.
    /// </summary>
    WriteGroupFirst,
}

/// <summary>
/// The decision about a commit, and the result to return after the batch is written.
/// </summary>
/// <param name="Outcome">Kind of the decision.</param>
/// <param name="Result">Result to return to the caller.</param>
internal readonly record struct ApplyDecision(ApplyOutcome Outcome, CommitResult Result)
{
    /// <summary>Creates a decision that returns a result and changes nothing.</summary>
    public static ApplyDecision FromResult(CommitResult result) =>
        new(ApplyOutcome.Decided, result);

    /// <summary>Creates a decision that rejects the commit.</summary>
    public static ApplyDecision Reject(CommitRejection rejection, string reason) =>
        FromResult(CommitResult.Rejected(rejection, reason));
}
