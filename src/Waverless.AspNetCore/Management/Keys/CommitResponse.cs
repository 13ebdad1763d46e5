using Microsoft.AspNetCore.Http;
using Waverless.AspNetCore.Problems;
using Waverless.Hosting.Api;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.AspNetCore.Management.Keys;

/// <summary>Writes the result of a commit as an HTTP response.</summary>
internal static class CommitResponse
{
    public static Task WriteAsync(HttpContext context, in CommitResult result) =>
        result.IsCommitted
            ? ManagementResponse.WriteAsync(context, new WriteResult(result.Revision.Number))
            : ProblemWriter.WriteAsync(context, ProblemOf(result));

    public static Problem ProblemOf(in CommitResult result)
    {
        var kind = result switch
        {
            { Status: CommitStatus.ConditionFailed } => StatusTable.ConditionFailed,
            { Status: CommitStatus.Unknown } => StatusTable.Unavailable,
            { Rejection: CommitRejection.TooLarge } => StatusTable.PayloadTooLarge,
            { Rejection: CommitRejection.Malformed } => StatusTable.BadRequest,
            _ => StatusTable.Of(CommitFailures.StatusOf(result)),
        };
        return new Problem(kind, result.Reason ?? DescribeFailure(result));
    }

    private static string DescribeFailure(in CommitResult result) =>
        result.Status == CommitStatus.ConditionFailed
            ? "The key's revision differs from the given 'revision'; nothing was written."
            : "The result of the write is unknown; it may have taken effect.";
}
