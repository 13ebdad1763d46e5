using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Converts a failed commit or read to the result of the invocation.</summary>
internal static class CommitFailures
{
    public static InvocationStatus StatusOf(in CommitResult result) =>
        result switch
        {
            { Status: CommitStatus.ConditionFailed } => InvocationStatus.Conflict,
            { Status: CommitStatus.Unknown, Code: FailureCode.OwnerLost } =>
                InvocationStatus.NodeLost,
            { Status: CommitStatus.Unknown } => InvocationStatus.StorageFailed,
            _ => result.Rejection switch
            {
                CommitRejection.StorageFull => InvocationStatus.StorageFull,
                CommitRejection.Overloaded when result.Code == FailureCode.BacklogQuota =>
                    InvocationStatus.QueueFull,
                CommitRejection.Overloaded => InvocationStatus.Overloaded,
                CommitRejection.TooLarge => InvocationStatus.TooLarge,
                CommitRejection.CrossPartition or CommitRejection.UndeclaredKey =>
                    InvocationStatus.PermissionDenied,
                CommitRejection.QuotaExceeded => InvocationStatus.QuotaExceeded,
                CommitRejection.Closed or CommitRejection.Unavailable =>
                    InvocationStatus.Unavailable,
                CommitRejection.NotDeliverable
                or CommitRejection.Malformed
                or CommitRejection.TransactionFailed => InvocationStatus.Failed,
                CommitRejection.UnknownFunction => InvocationStatus.NotFound,
                CommitRejection.IdempotencyKeyReused => InvocationStatus.IdempotencyKeyReused,
                _ => InvocationStatus.StorageFailed,
            },
        };

    public static InvocationStatus StatusOf(StorageException failure) =>
        failure.Error == StorageError.Unavailable
            ? InvocationStatus.Unavailable
            : InvocationStatus.StorageFailed;

    public static InvocationResult ToResult(in CommitResult result, FunctionAddress function) =>
        InvocationResult.Fail(
            StatusOf(result),
            result.Status == CommitStatus.ConditionFailed
                ? $"Condition {result.FailedCondition} of '{function}' was not met at commit time."
                : result.Reason ?? $"The result of the commit of '{function}' is unknown.",
            result.Code
        );

    /// <summary>Returns a conflict whose head shows that a retry does not resolve it.</summary>
    public static InvocationResult ToResult(KvWriteException refusal) =>
        InvocationResult.Fail(InvocationStatus.Conflict, refusal.Message) with
        {
            Head = new(409, []),
        };

    /// <summary>Converts a failure of the store to the error of an invocation.</summary>
    public static InvocationRefusedException ToException(StorageException failure) =>
        new(StatusOf(failure), failure.Message) { Code = failure.Code };

    public static InvocationRefusedException ToException(in CommitResult result, string message) =>
        new(StatusOf(result), message) { Code = result.Code };
}
