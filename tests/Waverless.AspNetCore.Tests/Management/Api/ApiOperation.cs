namespace Waverless.AspNetCore.Management.Api;

/// <summary>An operation of the management API, as described in <c>management.api</c>.</summary>
/// <param name="Method">HTTP method.</param>
/// <param name="Path">Path from the root of the host.</param>
/// <param name="Query">Query parameters.</param>
/// <param name="Role">Required role.</param>
/// <param name="Body">Name of the request's record, or any. Null if the request has no body.</param>
/// <param name="Summary">Description of the operation.</param>
/// <param name="Answer">Name of the response's record, or any, events or binary.</param>
internal sealed record ApiOperation(
    string Method,
    string Path,
    IReadOnlyList<string> Query,
    ManagementRole Role,
    string? Body,
    string Summary,
    string Answer
)
{
    public bool ReturnsJson => Answer is not ("events" or "binary");

    public override string ToString() => $"{Method} {Path}";
}
