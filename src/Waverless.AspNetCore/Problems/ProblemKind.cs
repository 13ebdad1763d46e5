namespace Waverless.AspNetCore.Problems;

/// <summary>A kind of failure that a request can have.</summary>
/// <param name="Status">HTTP status code.</param>
/// <param name="Code">Stable identifier for programs.</param>
/// <param name="Title">Short description for people, the same for every occurrence.</param>
/// <param name="IsRetryable">
/// Whether a retry may succeed. If true, the response has the header Retry-After.
/// </param>
internal sealed record ProblemKind(int Status, string Code, string Title, bool IsRetryable = false);
