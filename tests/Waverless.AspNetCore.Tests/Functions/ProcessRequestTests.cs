using System.Net;
using System.Text.Json;
using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Functions;

/// <summary>Functions in processes read the request, and set the status and headers.</summary>
public sealed class ProcessRequestTests
{
    private const string Invocations = "/_waverless/api/v1/invocations";

    private const string Manifest = """
        fns:
          request: {http.get: {paths: true}, http.post: {call: indirect}}
          echo: {http.post: {call: indirect, answer: cgi}}
        """;

    [Fact]
    [ExpectsLog(LogId.FunctionOutput)]
    public async Task A_process_reads_the_request_in_any_call_but_is_not_replayed_without_its_headers()
    {
        await using var node = await DirectNode.StartAsync();
        await DirectNode.DeployAsync(node.Client, "tested", DirectNode.Package(manifest: Manifest));

        await AskAsync(node.Client, HttpMethod.Get);
        await AskAsync(node.Client, HttpMethod.Post);
        using var cgi = await node.Client.PostAsync(
            "/tested/echo",
            new StringContent("Status: 418\nContent-Type: text/html\n\n<p>tea</p>")
        );
        Assert.Equal(418, (int)cgi.StatusCode);
        Assert.Equal("<p>tea</p>", await cgi.Content.ReadAsStringAsync());

        using var later = Request(HttpMethod.Post);
        later.Headers.Add("Prefer", "respond-async");
        later.Headers.Add("Authorization", "Bearer secret");
        using var accepted = await node.Client.SendAsync(later);
        Assert.Equal(HttpStatusCode.Accepted, accepted.StatusCode);
        JsonElement run = default;
        await Eventually.HoldsAsync(async () =>
            TryFind(await ReadAsync(node, Invocations), "message", out run)
        );

        var id = run.GetProperty("id").GetString();
        var entry = await ReadAsync(node, $"{Invocations}/{id}");
        Assert.Equal(
            "POST /tested/request grün acme",
            entry.GetProperty("output").GetProperty("text").GetString()
        );
        Assert.DoesNotContain("secret", entry.GetRawText(), StringComparison.Ordinal);

        // The history has the method, path and query, but no headers.
        using var again = await node.Client.PostAsync($"{Invocations}/{id}/replay", null);
        var text = await again.Content.ReadAsStringAsync();
        Assert.Contains("that were not recorded", text, StringComparison.Ordinal);
    }

    [FullRunFact]
    public async Task The_request_and_the_status_pass_between_nodes()
    {
        await using var cluster = await WebCluster.StartAsync(
            2,
            ("Waverless:Processes:StartTimeout", "00:10:00")
        );
        await DirectNode.DeployAsync(
            cluster.Clients[0],
            "tested",
            DirectNode.Package(manifest: Manifest)
        );

        await AskAsync(cluster.Clients[0], HttpMethod.Post);
        using var below = Request(HttpMethod.Get);
        below.RequestUri = new Uri(
            below.RequestUri!.OriginalString.Replace("?", "/7?", StringComparison.Ordinal),
            UriKind.Relative
        );
        using var response = await cluster.Clients[0].SendAsync(below);
        Assert.Equal("GET /tested/request/7 grün acme", await response.Content.ReadAsStringAsync());
    }

    private static async Task AskAsync(HttpClient client, HttpMethod method)
    {
        using var request = Request(method);
        using var response = await client.SendAsync(request);
        Assert.Equal(
            $"{method} /tested/request grün acme",
            await response.Content.ReadAsStringAsync()
        );
        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
        Assert.Equal("sold out", Assert.Single(response.Headers.GetValues("X-Reason")));
    }

    private static HttpRequestMessage Request(HttpMethod method) =>
        new(method, "/tested/request?q=gr%C3%BCn")
        {
            Headers = { { "X-Tenant", "acme" } },
            Content = method == HttpMethod.Get ? null : new StringContent("tea"),
        };

    private static async Task<JsonElement> ReadAsync(WebNode node, string path)
    {
        using var response = await node.Client.GetAsync(path);
        return await response.JsonAsync();
    }

    private static bool TryFind(JsonElement list, string trigger, out JsonElement found)
    {
        found = list.GetProperty("invocations")
            .EnumerateArray()
            .FirstOrDefault(one => one.GetProperty("trigger").GetString() == trigger);
        return found.ValueKind != JsonValueKind.Undefined;
    }
}
