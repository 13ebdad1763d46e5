using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.AspNetCore.Management.Api;
using Waverless.Kv;

namespace Waverless.AspNetCore.Management.Odd;

/// <summary>
/// Sends unusual values for every parameter of every route in the API description. The node must
/// accept each, or reject it with a description of the expected value.
/// </summary>
public sealed partial class OddArgumentTests
{
    private static readonly string[] Values =
    [
        "",
        " ",
        "0",
        "-1",
        "+1",
        "1.5",
        "5.",
        "1e3",
        "NaN",
        "9223372036854775807",
        "18446744073709551615",
        "99999999999999999999",
        "1:9223372036854775807",
        "1:-5,1:x,:",
        "0001-01-01",
        "9999-12-31T23:59:59.9999999Z",
        "999",
        "1.x",
        "-.",
        "0.AAAA",
        "0000000000000001-",
        "ffffffffffffffff-1-1-1",
        "1-1-1",
        "app/",
        "/",
        "//",
        "..",
        "a\0b",
        "\uFFFF",
        "\U0001F642",
        "{}",
        "%",
        new('x', 3_000),
    ];

    /// <summary>
    /// Each parameter gets every n-th value, beginning with another one than the previous parameter.
    /// </summary>
    private static readonly int Stride = DeepRun.Choose(5, 1);

    private int _parameters;

    [DeepRunFact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter, LogId.FunctionThrew, LogId.UploadRejected)]
    public async Task Every_operation_accepts_an_unusual_argument_or_returns_a_reason()
    {
        await using var node = await WebNode.StartAsync(w =>
            w.AddFunction("shop/buy", (byte[] what) => what, f => f.Post().Retry(attempts: 1))
                .AddFunction("shop/fail", Fail, f => f.OnSet("order_{}").Retry(attempts: 1))
        );
        await node.Services.GetRequiredKeyedService<IKvStore>("shop").SetTextAsync("order_a", "1");
        using (var body = new StringContent("x"))
        using (await node.Client.PostAsync("/shop/buy", body)) { }

        var wrong = new List<string>();
        foreach (var operation in ApiDescription.Instance.Operations)
        {
            foreach (var name in operation.Query.Append("node"))
            {
                foreach (var value in NextValues())
                {
                    var query = $"{Needed(operation, name)}{name}={Uri.EscapeDataString(value)}";
                    var path = Segment().Replace(operation.Path, match => Known(match.Value));
                    wrong.AddRange(await AskAsync(node, operation, $"{path}?{query}"));
                }
            }

            foreach (
                var value in NextValues().Where(value => value.Trim().Length > 0 && value[0] != '.')
            )
            {
                // The server itself rejects paths with a null character, or with more than 8 KiB.
                var lengthMax = 6_000 / Math.Max(1, Segment().Count(operation.Path));
                var segment = Uri.EscapeDataString(
                    value[..Math.Min(value.Length, lengthMax)]
                        .Replace("\0", "", StringComparison.Ordinal)
                );
                var path = Segment().Replace(operation.Path, segment);
                wrong.AddRange(await AskAsync(node, operation, path));
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    private IEnumerable<string> NextValues()
    {
        var first = _parameters++ % Stride;
        return Values.Where((_, index) => index % Stride == first);
    }

    private static string Fail() => throw new InvalidOperationException("always");

    /// <summary>Returns the other parameters that the route requires.</summary>
    private static string Needed(ApiOperation operation, string name) =>
        name is not ("key" or "keyBase64") && operation.Query.Contains("key") ? "key=order_a&" : "";

    private static string Known(string segment) =>
        segment switch
        {
            "{app}" => "shop",
            "{function}" => "buy",
            _ => "1-1-1",
        };

    private static async Task<string[]> AskAsync(WebNode node, ApiOperation operation, string path)
    {
        using var request = new HttpRequestMessage(new HttpMethod(operation.Method), path);
        // Otherwise the client would continue to read an event stream after it was disposed.
        request.Headers.ConnectionClose = operation.Answer == "events";
        using var response = await node.Client.SendAsync(
            request,
            HttpCompletionOption.ResponseHeadersRead
        );
        var status = (int)response.StatusCode;
        if (status < 400)
        {
            return [];
        }

        var text = await response.Content.ReadAsStringAsync();
        if (operation.Answer == "events" && text.Contains("overloaded", StringComparison.Ordinal))
        {
            // The node has not yet noticed that earlier clients have disconnected.
            await Task.Delay(10);
            return await AskAsync(node, operation, path);
        }

        var told =
            $"{operation.Method} {(path.Length > 200 ? path[..200] : path)}: {status} {text}";
        if (
            status >= 500
            || response.Content.Headers.ContentType?.MediaType != "application/problem+json"
            || text.Contains("   at ", StringComparison.Ordinal)
        )
        {
            return [told];
        }

        using var problem = JsonDocument.Parse(text);
        return
            problem.RootElement.TryGetProperty("detail", out var detail)
            && detail.GetString() is { Length: > 10 }
            ? []
            : [told];
    }

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex Segment();
}
