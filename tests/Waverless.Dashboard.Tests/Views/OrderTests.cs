using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Waverless.Dashboard.Hosts;

namespace Waverless.Dashboard.Views;

/// <summary>
/// Lists can be sorted by mouse and keyboard, and the address contains the order.
/// </summary>
public sealed partial class OrderTests(Site site)
{
    private const int Apps = 1_000;
    private const int PageDefault = 100;

    [DeepRunFact]
    public async Task Apps_can_be_sorted_by_column_and_the_order_survives_a_reload()
    {
        await using var tab = await site.OpenAsync("overview");
        await tab.Page.RouteAsync(AppList(), RespondAsync);
        await tab.Link("Apps").ClickAsync();
        await BeginsWithAsync(tab, "tenant-0000");
        Assert.Equal("ascending", await DirectionOfAsync(tab, "App"));

        await tab.Button("Failed/min").ClickAsync();
        await BeginsWithAsync(tab, "tenant-0777");
        Assert.Equal("descending", await DirectionOfAsync(tab, "Failed/min"));
        Assert.Null(await DirectionOfAsync(tab, "App"));
        await tab.AssertAccessibleAsync();
        await tab.PictureAsync("apps-by-failures");

        await tab.Button("Calls/s").FocusAsync();
        await tab.Page.Keyboard.PressAsync("Enter");
        await BeginsWithAsync(tab, "tenant-0999");
        await tab.Page.Keyboard.PressAsync("Space");
        await BeginsWithAsync(tab, "tenant-0000");
        Assert.Equal("ascending", await DirectionOfAsync(tab, "Calls/s"));

        await tab.Button("Failed/min").ClickAsync();
        await tab.Page.ReloadAsync();
        await BeginsWithAsync(tab, "tenant-0777");
        tab.AssertCalm();
    }

    private static Task BeginsWithAsync(Tab tab, string app) =>
        tab.Page.Locator("tbody tr:first-child", new() { HasText = app }).WaitForAsync();

    private static Task<string?> DirectionOfAsync(Tab tab, string column) =>
        tab.Page.Locator("th", new() { Has = tab.Button(column) }).GetAttributeAsync("aria-sort");

    [GeneratedRegex(@"/api/v1/apps(\?|$)")]
    private static partial Regex AppList();

    /// <summary>
    /// Answers in pages, like a node. The failing function is not on the first page.
    /// </summary>
    private static Task RespondAsync(IRoute route)
    {
        var limit = LimitArgument().Match(route.Request.Url);
        var count = limit.Success ? Apps : PageDefault;
        var apps = Enumerable
            .Range(0, count)
            .Select(i => new
            {
                app = $"tenant-{i:0000}",
                version = "0",
                functions = 1,
                ratePerSecond = i / 10.0,
                failures = i == 777 ? 3 : 0,
            });
        object response = count < Apps ? new { apps, next = "tenant-0099" } : new { apps };
        return route.FulfillAsync(
            new() { Body = JsonSerializer.Serialize(response), ContentType = "text/json" }
        );
    }

    [GeneratedRegex("[?&]limit=1000(&|$)")]
    private static partial Regex LimitArgument();
}
