using System.Text.Json.Nodes;
using Microsoft.Playwright;
using Waverless.Dashboard.Hosts;

namespace Waverless.Dashboard.Views;

/// <summary>Every view shows data of the cluster, and is accessible.</summary>
public sealed class ViewTests(Site site)
{
    /// <summary>
    /// Address of each view, a text from the data of the cluster, and the name of its screenshot.
    /// </summary>
    public static TheoryData<string, string, string> Views =>
        new()
        {
            { "overview", "Invocations per second", "overview" },
            { "apps", "word_count", "apps" },
            { "apps/shop", "order_{*}", "app" },
            { "apps/shop/bill", "order_{*}", "function" },
            { "graph?app=shop", "order_{*}", "graph" },
            { "invocations?app=shop", "shop/order", "invocations" },
            { "traces?app=shop", "shop/order", "traces" },
            { "data", "shop", "data" },
            { "data/shop?prefix=order_&key=order_ada", "\"buyer\": \"ada\"", "value" },
            { "deadletters?app=shop", "There is no address of nobody.", "dead-letters" },
            { "timers", "0 2 * * *", "timers" },
            { "logs?app=shop", "an order of ada", "logs" },
            { "cluster", "worker", "cluster" },
            { "compare", "Open or drop result files", "compare" },
        };

    [DeepRunTheory]
    [MemberData(nameof(Views))]
    public async Task Each_view_shows_its_data_and_is_accessible(
        string view,
        string text,
        string picture
    )
    {
        await using var tab = await site.OpenAsync(view);

        await tab.SeeAsync(text);
        await tab.SeeAsync("Live");
        await tab.AssertAccessibleAsync();
        await tab.PictureAsync(picture);
        tab.AssertCalm();
    }

    [DeepRunFact]
    public async Task The_overview_fits_a_phone_screen_in_dark_mode()
    {
        await using var tab = await site.OpenAsync(
            "overview",
            width: 390,
            colors: ColorScheme.Dark
        );

        await tab.SeeAsync("Invocations per second");
        await tab.AssertAccessibleAsync();
        var overflow = await tab.Page.EvaluateAsync<int>(
            "document.documentElement.scrollWidth - document.documentElement.clientWidth"
        );
        Assert.Equal(0, overflow);
        await tab.Button("Menu").ClickAsync();
        await tab.Link("Cluster").First.ClickAsync();
        await tab.SeeAsync("Partitions");
        tab.AssertCalm();
    }

    [DeepRunFact]
    public async Task The_overview_of_a_node_without_apps_shows_an_empty_state()
    {
        await using var tab = await site.OpenAsync("compare");
        await tab.Page.RouteAsync("**/events/stream*", route => route.AbortAsync());
        await tab.Page.RouteAsync("**/api/v1/overview", AnswerWithoutAppsAsync);
        await tab.Page.ReloadAsync();
        await tab.Link("Overview").ClickAsync();

        await tab.SeeAsync("No app is deployed yet");
        await tab.AssertAccessibleAsync();
    }

    [DeepRunFact]
    public async Task The_list_of_apps_shows_the_progress_of_compilations()
    {
        const string Compiling = """
            {"apps":[],"compiling":[{"app":"hono","node":1,"bytes":13000000,"elapsedMs":9000,"progress":0.4},
            {"app":"next","node":1,"bytes":2000000,"progress":0}]}
            """;
        await using var tab = await site.OpenAsync("overview");
        await tab.Page.RouteAsync(
            "**/api/v1/apps?limit=1",
            route =>
                route.FulfillAsync(new() { Body = Compiling, ContentType = "application/json" })
        );
        await tab.Link("Apps").First.ClickAsync();

        await tab.SeeAsync("Waiting for another app");
        var bar = tab.Page.GetByRole(AriaRole.Progressbar, new() { Name = "Compilation of hono" });
        Assert.Equal("40", await bar.GetAttributeAsync("aria-valuenow"));
        await tab.AssertAccessibleAsync();
    }

    private static async Task AnswerWithoutAppsAsync(IRoute route)
    {
        var response = await route.FetchAsync();
        var overview = JsonNode.Parse(await response.TextAsync())!;
        overview["apps"] = 0;
        await route.FulfillAsync(new() { Response = response, Body = overview.ToJsonString() });
    }

    [FullRunFact]
    public async Task Untrusted_markup_is_shown_as_text_in_data_logs_and_invocations()
    {
        foreach (var view in new[] { "data/shop", "logs?app=shop", "invocations?app=shop" })
        {
            await using var tab = await site.OpenAsync(view);
            await tab.SeeAsync(Site.Markup);

            Assert.Equal(0, await tab.Page.Locator("img").CountAsync());
            tab.AssertCalm();
        }
    }
}
