using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Waverless.Dashboard.Hosts;

namespace Waverless.Dashboard.Actions;

/// <summary>
/// Features of all views: shortcuts, the command palette, long lists, and lost connections.
/// </summary>
public sealed partial class ShellTests(Site site)
{
    [DeepRunFact]
    public async Task Keyboard_shortcuts_open_views_help_and_search()
    {
        await using var tab = await site.OpenAsync("overview");
        await tab.SeeAsync("Activity");
        var keys = tab.Page.Keyboard;

        // The second key must follow within 1.2 s, which a busy browser can miss.
        await Eventually.HoldsAsync(async () =>
        {
            await keys.TypeAsync("ga");
            return tab.Page.Url.Contains("apps", StringComparison.Ordinal);
        });
        await tab.SeeAsync("word_count");
        await keys.PressAsync("?");
        await tab.SeeAsync("Search in this view");
        await tab.AssertAccessibleAsync();
        await keys.PressAsync("Escape");
        await keys.PressAsync("Control+k");
        await keys.TypeAsync("shop/bill");
        await tab.Page.GetByRole(AriaRole.Option, new() { Name = "shop/bill" }).WaitForAsync();
        await tab.AssertAccessibleAsync();
        await keys.PressAsync("Enter");
        await tab.SeeAsync("Allowed keys");

        tab.AssertCalm();
    }

    [DeepRunFact]
    public async Task A_list_of_a_thousand_apps_renders_only_the_visible_rows()
    {
        await using var tab = await site.OpenAsync("overview");
        await tab.Page.RouteAsync(
            AppList(),
            route => route.FulfillAsync(new() { Body = Apps(1_000), ContentType = "text/json" })
        );

        await tab.Link("Apps").ClickAsync();
        await tab.SeeAsync("tenant-0001");
        Assert.InRange(await tab.Page.Locator("tbody tr").CountAsync(), 10, 100);
        await tab.Page.Locator(".table-scroll").EvaluateAsync("box => box.scrollTo(0, 1e6)");
        await tab.SeeAsync("tenant-0999");

        tab.AssertCalm();
    }

    [DeepRunFact]
    public async Task The_page_is_marked_stale_when_its_node_stops()
    {
        var node = await LiveCluster.StartAsync(1);
        try
        {
            await using var tab = await site.OpenAsync("overview", node.Address);
            await tab.SeeAsync("Live");
            await node.DisposeAsync();
            await tab.SeeAsync("Stale");
            await tab.SeeAsync("The node does not answer.");

            // The last data stays visible.
            await tab.SeeAsync("Activity");
        }
        finally
        {
            await node.DisposeAsync();
        }
    }

    [DeepRunFact]
    public async Task A_view_loads_its_data_after_the_connection_is_restored()
    {
        await using var tab = await site.OpenAsync("compare");
        await tab.Page.RouteAsync("**/events/stream*", route => route.AbortAsync());
        await tab.Page.RouteAsync("**/api/v1/timers*", route => route.AbortAsync());
        await tab.Page.ReloadAsync();
        await tab.Link("Timers").ClickAsync();
        await tab.SeeAsync("The node did not respond.");
        await tab.SeeAsync("Stale");
        await tab.AssertAccessibleAsync();
        await tab.Page.UnrouteAllAsync();

        await tab.SeeAsync("0 2 * * *");
        await tab.SeeAsync("Live");
    }

    [GeneratedRegex(@"/api/v1/apps(\?|$)")]
    private static partial Regex AppList();

    private static string Apps(int count) =>
        JsonSerializer.Serialize(
            new
            {
                apps = Enumerable
                    .Range(0, count)
                    .Select(i => new
                    {
                        app = $"tenant-{i:0000}",
                        version = "0",
                        functions = 1,
                    }),
            }
        );
}
