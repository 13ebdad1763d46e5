using System.Net;
using System.Net.Http.Headers;
using Waverless.Dashboard.Hosts;

namespace Waverless.Dashboard.Serving;

/// <summary>HTTP responses for the page, tested without a browser.</summary>
public sealed class PageTests(Site site)
{
    [Fact]
    public async Task The_content_security_policy_allows_only_resources_from_the_node()
    {
        using var response = await site.Client.GetAsync("/_waverless/");

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        var policy = response.Headers.GetValues("Content-Security-Policy").Single();
        Assert.StartsWith("default-src 'none'; script-src 'self';", policy, Ordinal);
        Assert.DoesNotContain("unsafe", policy, Ordinal);
        Assert.DoesNotContain("http", policy, Ordinal);
        Assert.Contains("frame-ancestors 'none'", policy, Ordinal);
    }

    [Fact]
    public async Task The_page_is_served_with_and_without_gzip()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/_waverless/");
        request.Headers.AcceptEncoding.Add(new StringWithQualityHeaderValue("gzip"));
        using var compressed = await site.Client.SendAsync(request);
        var plain = await site.Client.GetStringAsync("/_waverless/");

        Assert.Equal("gzip", compressed.Content.Headers.ContentEncoding.Single());
        Assert.Contains("<title>Waverless</title>", plain, Ordinal);
    }

    [Fact]
    public async Task A_request_with_a_matching_etag_returns_304()
    {
        using var first = await site.Client.GetAsync("/_waverless/");
        using var request = new HttpRequestMessage(HttpMethod.Get, "/_waverless/");
        request.Headers.IfNoneMatch.Add(first.Headers.ETag!);
        using var second = await site.Client.SendAsync(request);

        Assert.Equal(HttpStatusCode.NotModified, second.StatusCode);
    }

    [Fact]
    [ExpectsLog(LogId.ManagementRefused)]
    public async Task A_request_with_a_DNS_rebinding_host_name_returns_403()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/_waverless/");
        request.Headers.Host = "rebound.example";
        using var response = await site.Client.SendAsync(request);

        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
    }

    [Fact]
    public async Task An_asset_of_another_version_returns_404()
    {
        using var response = await site.Client.GetAsync("/_waverless/assets/index-old.js");

        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
    }

    [Fact]
    public async Task Without_the_dashboard_the_management_routes_remain()
    {
        await using var node = await LiveCluster.StartAsync(1, http => http.MapDashboard = false);
        using var client = new HttpClient { BaseAddress = node.Address };
        using var page = await client.GetAsync("/_waverless/");
        using var api = await client.GetAsync("/_waverless/api/v1/triggers");

        Assert.Equal(HttpStatusCode.NotFound, page.StatusCode);
        Assert.Equal(HttpStatusCode.OK, api.StatusCode);
    }

    private const StringComparison Ordinal = StringComparison.Ordinal;
}
