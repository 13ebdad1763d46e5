using System.Net;
using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Direct;

/// <summary>
/// Requests and responses that are forwarded between callers and an app's own server.
/// </summary>
public sealed class DirectRequestTests(DirectNode direct) : IClassFixture<DirectNode>
{
    private HttpClient Client => direct.Client;

    [Theory]
    [InlineData("/tested/shown")]
    [InlineData("/tested/shown?wait=cascade&b=%20c")]
    [InlineData("/tested/shown/more/of%20it/a%2Fb?q=1")]
    [InlineData("/tested/shown/100%25/%C3%A4/+&=")]
    public async Task The_app_receives_the_path_and_query_unchanged(string target) =>
        Assert.Equal($"GET {target}", (await ShowAsync(HttpMethod.Get, target))[0]);

    [Fact]
    public async Task The_app_sees_the_method_and_the_headers()
    {
        var lines = await ShowAsync(
            HttpMethod.Post,
            "/tested/shown",
            ("Host", "shop.example"),
            ("Idempotency-Key", "k"),
            ("Prefer", "respond-async"),
            ("X-Own", "mine")
        );

        Assert.StartsWith("POST ", lines[0], StringComparison.Ordinal);
        Assert.Contains("Host: shop.example", lines);
        Assert.Contains("Idempotency-Key: k", lines);
        Assert.Contains("Prefer: respond-async", lines);
        Assert.Contains("X-Own: mine", lines);
    }

    [Fact]
    public async Task A_header_with_underscores_is_removed_if_it_resembles_another_header()
    {
        var lines = await ShowAsync(
            HttpMethod.Get,
            "/tested/shown",
            ("X-User", "ann"),
            ("x_user", "forged"),
            ("X_Forwarded-For", "forged"),
            ("X_Own", "mine")
        );

        Assert.Contains("X-User: ann", lines);
        Assert.Contains("X_Own: mine", lines);
        Assert.DoesNotContain(lines, line => line.Contains("forged", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_client_cannot_forge_the_call_id_or_the_forwarded_headers()
    {
        var lines = await ShowAsync(
            HttpMethod.Get,
            "/tested/shown",
            ("waverless-call", "4711"),
            ("Waverless_Call", "4712"),
            ("X-Forwarded-For", "10.1.2.3"),
            ("X-Forwarded-Proto", "https")
        );

        var call = Assert.Single(
            lines,
            line => line.Contains("waverless", StringComparison.OrdinalIgnoreCase)
        );
        Assert.Matches("^Waverless-Call: [1-9][0-9]*$", call);
        Assert.DoesNotContain("471", call, StringComparison.Ordinal);
        Assert.Contains("X-Forwarded-For: 127.0.0.1", lines);
        Assert.Contains("X-Forwarded-Proto: http", lines);
    }

    [Fact]
    public async Task The_app_can_access_only_its_declared_keys_while_handling_a_request()
    {
        await Client.GetStringAsync("/tested/store?set=item_a&to=7");

        Assert.Equal("7", await Client.GetStringAsync("/tested/store?get=item_a"));
        Assert.Equal("PermissionDenied", await Client.GetStringAsync("/tested/store?get=other"));
    }

    [Fact]
    public async Task Using_the_id_of_a_finished_call_returns_Cancelled()
    {
        var lines = await ShowAsync(HttpMethod.Get, "/tested/shown");
        var call = lines.Single(line =>
            line.StartsWith("Waverless-Call", StringComparison.Ordinal)
        );
        var id = call.Split(' ')[1];

        var response = await Client.GetStringAsync($"/tested/store?get=item_a&as={id}");

        Assert.Equal("Cancelled", response);
    }

    [Fact]
    public async Task An_error_response_of_the_app_is_forwarded_unchanged()
    {
        using var response = await Client.GetAsync("/tested/teapot");

        Assert.Equal((HttpStatusCode)418, response.StatusCode);
        Assert.Equal("short and stout", response.Headers.GetValues("X-Kind").Single());
        Assert.Equal("no coffee", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task An_indirect_function_of_the_same_app_is_served_without_subpaths()
    {
        using var response = await Client.PostAsync("/tested/echo", new StringContent("said"));
        using var deeper = await Client.PostAsync("/tested/echo/more", new StringContent("said"));

        Assert.Equal("said", await response.Content.ReadAsStringAsync());
        Assert.Equal(HttpStatusCode.NotFound, deeper.StatusCode);
    }

    [Fact]
    public async Task A_method_that_is_not_declared_is_refused()
    {
        using var response = await Client.DeleteAsync("/tested/shown/more");

        await response.ProblemAsync(405, "method_not_allowed");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_body_that_is_too_long_is_refused(bool saysSo)
    {
        using var content = new ByteArrayContent(new byte[(16 << 20) + 1]);
        using var request = new HttpRequestMessage(HttpMethod.Post, "/tested/shown");
        request.Content = content;
        request.Headers.TransferEncodingChunked = !saysSo;

        using var response = await Client.SendAsync(request);

        await response.ProblemAsync(413, "payload_too_large");
    }

    private async Task<string[]> ShowAsync(
        HttpMethod method,
        string target,
        params (string Name, string Value)[] headers
    )
    {
        var url = new Uri(
            direct.Node.Address.ToString().TrimEnd('/') + target,
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }
        );
        using var request = new HttpRequestMessage(method, url);
        foreach (var (name, value) in headers)
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        using var response = await Client.SendAsync(request);
        response.EnsureSuccessStatusCode();
        return (await response.Content.ReadAsStringAsync()).Split('\n');
    }
}
