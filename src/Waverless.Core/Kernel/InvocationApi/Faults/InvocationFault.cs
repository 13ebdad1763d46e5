namespace Waverless.Invocations;

/// <summary>A fault that a test injects into an invocation.</summary>
internal enum InvocationFault
{
    /// <summary>The invocation runs normally.</summary>
    None,

    /// <summary>The invocation fails without running the function.</summary>
    Failure,

    /// <summary>
    /// The process ends after the function has run, and before its writes are committed.
    /// </summary>
    CrashBeforeCommit,

    /// <summary>
    /// The process ends after the commit, so that the caller gets no response.
    /// </summary>
    CrashAfterCommit,
}
