using Microsoft.Playwright;
using Waverless.Dashboard.Hosts;

namespace Waverless.Dashboard.Views;

/// <summary>
/// Lists are updated automatically, except under the mouse pointer and on hidden pages.
/// </summary>
public sealed class LiveListTests(Site site)
{
    /// <summary>Longer than the interval at which a live list is updated.</summary>
    private static readonly TimeSpan LongerThanAReading = TimeSpan.FromSeconds(8);

    [DeepRunTheory]
    [InlineData("invocations", true)]
    [InlineData("traces", false)]
    public async Task A_live_list_pauses_updates_while_a_row_is_hovered_or_selected(
        string view,
        bool byKey
    )
    {
        await using var tab = await site.OpenAsync($"{view}?app=shop");
        await tab.SeeAsync("shop/order");
        var first = tab.Page.Locator("tbody a").First;
        await (byKey ? PointByKeyAsync(tab) : first.HoverAsync());
        // Waits for updates that had started before the pointer was moved.
        await Task.Delay(500);
        var pointedAt = await first.GetAttributeAsync("href");

        await site.OrderAsync("donald");
        await Task.Delay(LongerThanAReading);
        Assert.Equal(pointedAt, await first.GetAttributeAsync("href"));

        await (byKey ? tab.Button("Pause").FocusAsync() : tab.Page.Mouse.MoveAsync(0, 0));
        await Eventually.HoldsAsync(async () => await first.GetAttributeAsync("href") != pointedAt);

        tab.AssertCalm();
    }

    [DeepRunFact]
    public async Task The_timer_list_does_not_refresh_while_hovered()
    {
        await using var tab = await site.OpenAsync("timers");
        await tab.Page.Locator("tbody a").First.HoverAsync();
        // Waits for updates that had started before the pointer was moved.
        await Task.Delay(500);
        var readings = 0;
        tab.Page.Request += (_, request) => readings += IsOf(request, "/api/v1/timers") ? 1 : 0;
        await Task.Delay(LongerThanAReading);
        Assert.Equal(0, readings);

        var read = tab.Page.WaitForRequestAsync(request => IsOf(request, "/api/v1/timers"));
        await tab.Page.Mouse.MoveAsync(0, 0);
        await read;
        tab.AssertCalm();
    }

    [DeepRunFact]
    public async Task The_trace_list_requests_only_new_entries_after_the_first_load()
    {
        await using var tab = await site.OpenAsync("traces?app=shop");
        await tab.SeeAsync("shop/order");
        var rows = await tab.Page.Locator("tbody tr").CountAsync();
        await site.OrderAsync("alonzo");

        await tab.Page.WaitForRequestAsync(request => IsOf(request, "&since="));
        await tab.Page.Locator("tbody tr").Nth(rows).WaitForAsync();
        tab.AssertCalm();
    }

    [DeepRunFact]
    public async Task Lines_logged_while_the_page_was_hidden_appear_afterwards()
    {
        await using var tab = await site.OpenAsync("logs?app=shop");
        await tab.SeeAsync("an order of ada");
        await tab.HideAsync(true);
        // An event stream that is still open would receive the order.
        await Task.Delay(500);
        await site.OrderAsync("christopher");
        await tab.HideAsync(false);

        await tab.SeeAsync("an order of christopher");
        tab.AssertCalm();
    }

    private static bool IsOf(IRequest request, string part) =>
        request.Url.Contains(part, StringComparison.Ordinal);

    private static async Task PointByKeyAsync(Tab tab)
    {
        await tab.Page.Locator(".table-scroll").FocusAsync();
        await tab.Page.Keyboard.PressAsync("Tab");
    }

    [DeepRunFact]
    public async Task A_hidden_page_sends_no_requests_and_refreshes_when_visible_again()
    {
        await using var tab = await site.OpenAsync("traces?app=shop");
        await tab.SeeAsync("shop/order");
        await tab.SeeAsync("Live");
        var requests = 0;

        await tab.HideAsync(true);
        await Task.Delay(500);
        tab.Page.Request += (_, _) => Interlocked.Increment(ref requests);
        await Task.Delay(LongerThanAReading);
        Assert.Equal(0, Volatile.Read(ref requests));

        var read = tab.Page.WaitForRequestAsync(request =>
            request.Url.Contains("/invocations?", StringComparison.Ordinal)
        );
        await tab.HideAsync(false);
        await read;
        tab.AssertCalm();
    }
}
