using Waverless.Dashboard.Hosts;

namespace Waverless.Dashboard.Views;

/// <summary>Timers are filtered, and can be run at once.</summary>
public sealed class TimerTests(Site site)
{
    [DeepRunFact]
    public async Task A_timer_is_run_now_and_shows_its_result()
    {
        await using var tab = await site.OpenAsync("timers?app=shop&kind=manifest");
        await tab.Page.Locator("tbody button").First.ClickAsync();
        await tab.Answer("Run now").ClickAsync();
        await tab.SeeAsync("The timer has fired.");
        await tab.Page.Mouse.MoveAsync(0, 0);

        await tab.Page.Locator("tbody a[href^='#/invocations/']").First.WaitForAsync();
        await tab.AssertAccessibleAsync();
        tab.AssertCalm();
    }
}
