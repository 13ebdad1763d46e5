using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;

namespace Waverless.EndToEnd.Delegates;

/// <summary>Runs the code of docs/guides/delegates.md. Guides/SnippetTests compares the text.</summary>
public sealed class GuideTests
{
    [Fact]
    public async Task Functions_added_in_code_run_alongside_attributed_functions()
    {
        await using var host = await DelegateHost.StartAsync();

        using var upper = await host.Client.PostAsync("/text/upper?text=tea", null);
        using var price = await host.Client.PostAsJsonAsync("/text/price", new { item = "tea" });
        using var pair = await host.Client.PostAsJsonAsync("/text/pair", new { item = "tea" });
        await host.Store("text").SetTextAsync("text_7", "");
        var seen = host.Services.GetRequiredService<Seen>();
        await Eventually.HoldsAsync(() => seen.Ids.Any());

        Assert.Equal("TEA", await upper.Content.ReadAsStringAsync());
        Assert.Equal(
            """{"id":1,"item":"tea","amount":3.5}""",
            await price.Content.ReadAsStringAsync()
        );
        Assert.Equal("7.0", await pair.Content.ReadAsStringAsync());
        Assert.Equal([7], seen.Ids);
    }

    [Fact]
    public async Task Functions_bind_route_values_query_headers_and_user()
    {
        await using var host = await DelegateHost.StartAsync();
        host.Client.DefaultRequestHeaders.Add("X-Tenant", "acme");

        using var claims = await host.Client.GetAsync("/hr/employees/7/claims?page=2");
        using var dismissed = await host.Client.DeleteAsync("/hr/employees/7");

        Assert.Equal(
            "claims of 7 in acme, page 2, for a guest",
            await claims.Content.ReadAsStringAsync()
        );
        Assert.Equal("7 dismissed by a guest", await dismissed.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task Functions_return_a_status_and_validate_their_input()
    {
        await using var host = await DelegateHost.StartAsync();

        using var created = await host.Client.PutAsJsonAsync(
            "/claims/7",
            new { text = "taxi", amount = 5 }
        );
        using var again = await host.Client.PutAsJsonAsync(
            "/claims/7",
            new { text = "taxi", amount = 5 }
        );
        using var wrong = await host.Client.PutAsJsonAsync("/claims/0", new { amount = 5000 });

        Assert.Equal(HttpStatusCode.Created, created.StatusCode);
        Assert.Equal("/claims/7", created.Headers.Location?.ToString());
        Assert.Equal(HttpStatusCode.Conflict, again.StatusCode);
        Assert.Equal(HttpStatusCode.BadRequest, wrong.StatusCode);
        var problem = await wrong.Content.ReadFromJsonAsync<JsonElement>();
        Assert.Equal(
            ["amount", "id", "text"],
            problem.GetProperty("errors").EnumerateObject().Select(field => field.Name).Order()
        );
    }

    [Fact]
    public async Task A_function_returns_a_blob_with_range_support()
    {
        await using var host = await DelegateHost.StartAsync();
        using var content = new MemoryStream(new byte[2_000_000]);
        await host.Store("films").SetBlobAsync("film_7", content);
        using var request = new HttpRequestMessage(HttpMethod.Get, "/films/7");
        request.Headers.Range = new RangeHeaderValue(1_000_000, 1_999_999);

        using var film = await host.Client.SendAsync(request);

        Assert.Equal(HttpStatusCode.PartialContent, film.StatusCode);
        Assert.Equal(1_000_000, film.Content.Headers.ContentLength);
        Assert.Equal("film 7.mp4", film.Content.Headers.ContentDisposition?.FileName);
    }

    [Fact]
    public async Task Functions_require_authorization_and_endpoints_return_their_results()
    {
        await using var host = await DelegateHost.StartAsync();

        using var salaries = await host.Client.GetAsync("/hr/salaries");

        Assert.Equal(HttpStatusCode.Unauthorized, salaries.StatusCode);
        Assert.Equal("Acme Ltd.", await host.Client.GetStringAsync("/hr/imprint"));
        Assert.Equal("ADA", await host.Client.GetStringAsync("/greeting?name=ada"));
    }
}
