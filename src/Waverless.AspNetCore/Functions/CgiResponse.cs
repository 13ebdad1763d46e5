using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Http;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Functions;

/// <summary>
/// Reads the response of a function with <c>answer: cgi</c>. The function returns header lines, an
/// empty line and the body. The header <c>Status</c> sets the status code, which is 200 by default.
/// </summary>
internal sealed class CgiResponse(AppBoundary? boundary)
{
    /// <summary>Maximum length of the headers, in bytes.</summary>
    internal const int HeadBytesMax = CgiRules.HeadBytes;

    private const string Expected =
        "expected headers such as 'Content-Type: text/html', an empty line and the body";

    /// <summary>Headers of the function that are not sent to the client.</summary>
    private static readonly string[] Framing =
    [
        "Connection",
        "Content-Length",
        "Keep-Alive",
        "Transfer-Encoding",
        "Upgrade",
        ResponseHead.CommitHeader,
    ];

    /// <summary>Marks the requests to apps that may set any header.</summary>
    internal static CgiResponse Instance { get; } = new(null);

    private AppBoundary? Boundary => boundary;

    /// <summary>
    /// Copies the status and headers from the function's output to the HTTP response. Only the body
    /// remains in <paramref name="reply"/>.
    /// </summary>
    /// <returns>The reason why the output is invalid. Null if it is valid.</returns>
    internal static string? ApplyHead(HttpContext context, ref ReadOnlyMemory<byte> reply)
    {
        var response = context.Response;
        var length = Read(reply.Span, response, out var reason);
        if (reason is null)
        {
            reply = reply[length..];
            return null;
        }

        response.Headers.Clear();
        response.StatusCode = StatusCodes.Status200OK;
        return reason;
    }

    /// <summary>Copies the headers to the response and returns the offset of the body.</summary>
    private static int Read(ReadOnlySpan<byte> reply, HttpResponse response, out string? reason)
    {
        var at = 0;
        var hasStatus = false;
        var rules = response.HttpContext.Features.Get<CgiResponse>()?.Boundary;
        while (at < Math.Min(reply.Length, HeadBytesMax))
        {
            var end = reply[at..].IndexOf((byte)'\n');
            if (end < 0)
            {
                break;
            }

            var line = Encoding.Latin1.GetString(reply.Slice(at, end)).TrimEnd('\r');
            at += end + 1;
            if (line.Length == 0)
            {
                if (!hasStatus && response.Headers.ContainsKey("Location"))
                {
                    response.StatusCode = StatusCodes.Status302Found;
                }

                reason = null;
                return at;
            }

            reason = rules?.RefuseHeader(Show(line.Split(':')[0]));
            if (reason is not null)
            {
                return 0;
            }

            if (!TryApplyHeader(line, response, ref hasStatus))
            {
                reason =
                    $"The function's response has an invalid line '{Show(line)}'; {Expected}."
                    + (Ascii.IsValid(line) ? "" : " Headers must be printable ASCII.");
                return 0;
            }
        }

        reason = $"The function's response has no empty line after its headers; {Expected}.";
        return 0;
    }

    private static bool TryApplyHeader(string line, HttpResponse response, ref bool hasStatus)
    {
        var colon = line.IndexOf(':', StringComparison.Ordinal);
        if (colon <= 0 || !HeaderRules.IsName(line[..colon]))
        {
            return false;
        }

        var name = line[..colon];
        var value = AsciiHeaders.Encode(name, line[(colon + 1)..].Trim(' '));
        if (name.Equals("Status", StringComparison.OrdinalIgnoreCase))
        {
            hasStatus = true;
            var isNumber = int.TryParse(
                value.Split(' ')[0],
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var status
            );
            response.StatusCode = status;
            return isNumber && status is >= 200 and <= 599;
        }

        if (!HeaderRules.IsValue(value))
        {
            return false;
        }

        if (!Framing.Contains(name, StringComparer.OrdinalIgnoreCase))
        {
            response.Headers.Append(name, value);
        }

        return true;
    }

    private static string Show(string line) =>
        string.Concat(line.Take(80).Select(one => char.IsControl(one) ? '\uFFFD' : one));
}
