using System.Collections.Immutable;

namespace Waverless.Invocations;

/// <summary>Lets a runtime set the status and headers of a function's HTTP response.</summary>
public static class InvocationResultHttpExtensions
{
    /// <summary>Returns a copy of a completed result with an HTTP status and headers.</summary>
    /// <param name="result">Result with the body. A failed result is returned unchanged.</param>
    /// <param name="status">Status from 200 to 599.</param>
    /// <param name="headers">
    /// Headers, with values in printable ASCII. <c>Content-Type</c> applies if the result has no media
    /// type. Headers that only the server may set, such as <c>Content-Length</c>, are omitted.
    /// </param>
    /// <returns>The copy, or a failed result if the status or a header is invalid.</returns>
    public static InvocationResult WithHttp(
        this InvocationResult result,
        int status,
        params IEnumerable<KeyValuePair<string, string>> headers
    )
    {
        ArgumentNullException.ThrowIfNull(headers);
        ImmutableArray<KeyValuePair<string, string>> all = [.. headers];
        return !result.IsCompleted ? result
            : Validate(status, all) is { } wrong
                ? InvocationResult.Fail(InvocationStatus.Failed, wrong)
            : result with
            {
                ContentType = result.ContentType ?? RequestValues.Find(all, "Content-Type"),
                Head = new ResponseHead(
                    status,
                    all.RemoveAll(header => HeaderRules.IsFraming(header.Key))
                        .AddRange(OwnHeaders(result))
                ),
            };
    }

    /// <summary>Returns a copy of a response whose run commits although its status is an error.</summary>
    /// <param name="result">A response with a status. Other results are returned unchanged.</param>
    /// <remarks>An event then ends without a retry and without a dead letter.</remarks>
    public static InvocationResult WithCommit(this InvocationResult result) =>
        result is { IsCompleted: true, Head: { } head }
            ? result with
            {
                Head = head.WithCommit(),
            }
            : result;

    // The result of a nested call can name a blob as its body, and its sensitive fields.
    private static IEnumerable<KeyValuePair<string, string>> OwnHeaders(
        in InvocationResult result
    ) => result.Head is { } head ? head.Headers.Except(head.ClientHeaders) : [];

    private static string? Validate(
        int status,
        ImmutableArray<KeyValuePair<string, string>> headers
    ) =>
        status is < 200 or > 599
            ? $"The response has the HTTP status {status}; expected 200 to 599."
        : headers.FirstOrDefault(header => !HeaderRules.IsName(header.Key)).Key is { } name
            ? $"The response has a header with the invalid name '{Sanitize(name)}'."
        : headers.FirstOrDefault(header => !HeaderRules.IsValue(header.Value)).Key is { } wrong
            ? $"The response header '{wrong}' contains characters that are not printable "
                + "ASCII; expected an encoded value."
        : null;

    private static string Sanitize(string name) =>
        string.Concat(name.Take(80).Select(one => char.IsControl(one) ? '\uFFFD' : one));
}
