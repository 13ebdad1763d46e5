using Waverless.Cluster.Messages.Wire;

namespace Waverless.Cluster.Routing;

/// <summary>The outcome of a request to the owner of a partition.</summary>
/// <typeparam name="T">The type of the expected reply.</typeparam>
/// <param name="Reply">The reply. Null if there is none.</param>
/// <param name="IsLocal">Whether this node owns the partition now.</param>
/// <param name="Failure">The error of the owner's store. Null if the store did not fail.</param>
/// <param name="MayHaveBegun">Whether an unanswered attempt may have taken effect.</param>
/// <param name="Reason">Message that explains the missing reply. Null if there is a reply.</param>
internal readonly record struct OwnerResponse<T>(
    T? Reply,
    bool IsLocal,
    StorageFailure? Failure,
    bool MayHaveBegun,
    string? Reason
)
    where T : class
{
    /// <summary>Whether the owner runs another version of the app.</summary>
    public bool IsOtherVersion { get; init; }
}
