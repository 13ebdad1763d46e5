using System.Net;
using System.Text.Json;

namespace Waverless.Cli.Nodes;

/// <summary>Converts failed requests to exceptions with a message for the user.</summary>
internal static class NodeFailures
{
    private const string Problem = "application/problem+json";

    /// <summary>Returns the exception for a node that did not respond.</summary>
    public static ToolException Unreachable(Uri url, Exception reason) =>
        new(
            ExitCode.Unreachable,
            "unreachable",
            $"No node responded at {url.GetLeftPart(UriPartial.Authority)}: {Reason(reason)}",
            "Set another address with --url or WAVERLESS_URL, or start a node with 'waverless dev'."
        );

    /// <summary>Returns the exception for an event stream that ended unexpectedly.</summary>
    public static ToolException Ended(Uri url, string? reason) =>
        new(
            ExitCode.Failed,
            "ended",
            $"The node at {url.Authority} has ended the stream, so later events would be "
                + $"missing: {reason ?? "no reason was given."}"
        );

    /// <summary>Returns the exception for a response with an error status.</summary>
    public static async Task<ToolException> ReadAsync(
        HttpResponseMessage response,
        Uri url,
        CancellationToken ct
    )
    {
        var exit = response.StatusCode switch
        {
            HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden or HttpStatusCode.Conflict =>
                ExitCode.Refused,
            HttpStatusCode.NotFound => ExitCode.NotFound,
            _ => ExitCode.Failed,
        };
        if (response.Content.Headers.ContentType?.MediaType != Problem)
        {
            return BadResponse(response, url);
        }

        // Not read as a record, because a gateway's problem can have members of other types.
        var problem = await ReadJsonAsync(response, url, ct);
        var code = problem.Member("code")?.ToString() ?? "failed";
        exit = code == "bad_request" ? ExitCode.Usage : exit;
        var told = ReasonOf(problem) ?? $"The node returned the error {code}.";
        var reasons = problem.List("reasons").Select(reason => reason.ToString()).ToList();
        var message =
            reasons.Count > 0 && problem.Member("app") is { } app
                ? ListOf($"The app '{app}' was not deployed:", reasons)
                : told;
        return new ToolException(exit, code, message, HintOf(code)) { Problem = problem };
    }

    /// <summary>
    /// Returns the reason for a failure from the response. Empty if the response has none.
    /// </summary>
    public static async Task<string> ReadReasonAsync(
        HttpResponseMessage response,
        CancellationToken ct
    )
    {
        if (response.Content.Headers.ContentType?.MediaType == Problem)
        {
            var json = await ReadJsonAsync(response, response.RequestMessage!.RequestUri!, ct);
            return ReasonOf(json) ?? "";
        }

        return response.ReasonPhrase ?? "";
    }

    /// <summary>Reads the body of a response as JSON.</summary>
    public static async Task<JsonElement> ReadJsonAsync(
        HttpResponseMessage response,
        Uri url,
        CancellationToken ct
    )
    {
        try
        {
            await using var body = await response.Content.ReadAsStreamAsync(ct);
            using var json = await JsonDocument.ParseAsync(body, default, ct);
            return json.RootElement.Clone();
        }
        catch (JsonException)
        {
            throw BadResponse(response, url);
        }
        catch (Exception e) when (e is IOException or HttpRequestException)
        {
            throw Unreachable(url, e);
        }
    }

    /// <summary>Returns a heading followed by one line for each reason.</summary>
    public static string ListOf(string what, IEnumerable<string> reasons) =>
        string.Join('\n', reasons.Prepend(what)).ReplaceLineEndings("\n  ");

    private static string? ReasonOf(JsonElement problem) =>
        (problem.Member("detail") ?? problem.Member("title"))?.ToString();

    private static ToolException BadResponse(HttpResponseMessage response, Uri url) =>
        new(
            ExitCode.Failed,
            "not_understood",
            $"The server at {url} does not support this tool: it returned status "
                + $"{(int)response.StatusCode} for {response.RequestMessage?.RequestUri?.AbsolutePath}; "
                + "expected a Waverless node of this version with management routes."
        );

    private static string? HintOf(string code) =>
        code switch
        {
            "api_key_missing" or "api_key_wrong" =>
                "Set the API key with WAVERLESS_KEY or --key. The key is in the host's configuration.",
            "remote_management_off" =>
                "Run the tool on the node's machine, or configure an API key in the host "
                    + "(WaverlessHttpOptions.ApiKeys).",
            _ => null,
        };

    private static string Reason(Exception reason) => (reason.InnerException ?? reason).Message;
}
