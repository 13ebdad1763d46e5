namespace Waverless.Cluster.Calls;

/// <summary>Specifies how a call between nodes failed.</summary>
internal enum CallFailure
{
    /// <summary>The called node has returned the function's result or a final error.</summary>
    None,

    /// <summary>The function has certainly not started, so the call can be sent again.</summary>
    NotBegun,

    /// <summary>The function may have started, and may have had effects.</summary>
    MayHaveBegun,

    /// <summary>
    /// The node does not run the caller's version of the app. The function has not started.
    /// </summary>
    OtherVersion,
}
