using Waverless.Dashboard.Hosts;

namespace Waverless.Dashboard.Views;

/// <summary>Jobs are listed with their progress, and can be cancelled.</summary>
public sealed class JobTests(Site site)
{
    [DeepRunFact]
    public async Task A_running_job_shows_its_progress_and_is_cancelled()
    {
        await using var tab = await site.OpenAsync("jobs?app=shop&function=export");
        using var request = new HttpRequestMessage(HttpMethod.Post, "shop/export");
        request.Headers.Add("Prefer", "respond-async");
        using var accepted = await site.Client.SendAsync(request);
        accepted.EnsureSuccessStatusCode();

        await tab.SeeAsync("40 %");
        await tab
            .Page.Locator("option", new() { HasText = "running (1)" })
            .WaitForAsync(new() { State = Microsoft.Playwright.WaitForSelectorState.Attached });
        await tab.AssertAccessibleAsync();
        await tab.PictureAsync("jobs");
        await tab.Button("shop/export").ClickAsync();
        await tab.SeeAsync("page 4 of 10");
        await tab.Button("Cancel the job").ClickAsync();
        await tab.Answer("Cancel the job").ClickAsync();
        await tab.SeeAsync("The job was cancelled.");
        tab.AssertCalm();
    }
}
