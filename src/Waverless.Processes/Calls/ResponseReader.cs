using Waverless.Invocations;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Calls;

/// <summary>Reads the response of a completed function.</summary>
internal static class ResponseReader
{
    /// <summary>
    /// Returns the reason why a response is invalid, or null if the response is valid.
    /// </summary>
    public static string? Validate(Result result) =>
        result.HttpStatus is not 0 and (< 200 or > 599)
            ? $"its response has the HTTP status {result.HttpStatus}; expected 200 to 599."
        : result.Headers.FirstOrDefault(header => !HeaderRules.IsName(header.Name)) is { } unnamed
            ? $"its response has a header with the invalid name '{Sanitize(unnamed.Name)}'."
        : result.Headers.FirstOrDefault(header => !HeaderRules.IsValue(header.Value)) is { } wrong
            ? $"its response header '{wrong.Name}' contains characters that are not printable "
                + "ASCII; expected an encoded value."
        : null;

    /// <summary>Converts a valid response to an invocation result.</summary>
    public static InvocationResult Read(Result result)
    {
        var type = result.ContentType.Length == 0 ? null : result.ContentType;
        if (result.HttpStatus == 0 && result.Headers.Count == 0)
        {
            return InvocationResult.Completed(result.Body.Memory, type);
        }

        type ??= result
            .Headers.FirstOrDefault(header =>
                header.Name.Equals("Content-Type", StringComparison.OrdinalIgnoreCase)
            )
            ?.Value;
        return InvocationResult.Completed(result.Body.Memory, type) with
        {
            Head = new ResponseHead(
                result.HttpStatus == 0 ? 200 : (int)result.HttpStatus,
                [
                    .. result
                        .Headers.Where(header => !HeaderRules.IsFraming(header.Name))
                        .Select(header => KeyValuePair.Create(header.Name, header.Value)),
                ]
            ),
        };
    }

    private static string Sanitize(string name) =>
        string.Concat(name.Take(80).Select(one => char.IsControl(one) ? '\uFFFD' : one));
}
