using Waverless.Dashboard.Hosts;

namespace Waverless.Dashboard.Actions;

/// <summary>A new host joins with the settings that the page shows.</summary>
public sealed class InviteTests(Site site)
{
    private const string Address = "ADDRESS-OF-THE-NEW-NODE:PORT";

    [DeepRunFact]
    public async Task A_host_can_join_with_the_settings_shown_on_the_page()
    {
        await using var cluster = await LiveCluster.StartAsync(2);
        await using var tab = await site.OpenAsync("cluster", cluster.Address);

        await tab.Button("Add a node").ClickAsync();
        await tab.SeeAsync("Node 3 can join");
        await tab.AssertAccessibleAsync();
        var settings = await tab.Field("Settings").InnerTextAsync();
        await tab.Button("Copy").ClickAsync();
        await tab.SeeAsync("Copied to the clipboard.");
        await tab.PictureAsync("add-a-node");
        // The clipboard API does not exist on pages from other machines without TLS.
        await tab.Page.EvaluateAsync(
            "Object.defineProperty(navigator, 'clipboard', { value: undefined })"
        );
        await tab.Button("Copy").ClickAsync();
        await tab.SeeAsync("copy it manually");

        await tab.Page.Keyboard.PressAsync("Escape");
        await tab.Page.Locator("dialog").WaitForAsync(new() { State = Detached });
        Assert.Equal(
            "Add a node",
            await tab.Page.EvaluateAsync<string>("document.activeElement.textContent")
        );

        // A missing address is reported as an error, and does not use up the token.
        var refused = await Assert.ThrowsAnyAsync<InvalidOperationException>(() =>
            cluster.JoinAsync(settings)
        );
        Assert.Contains("expected host:port", refused.Message, StringComparison.Ordinal);
        await cluster.JoinAsync(
            settings.Replace(Address, $"127.0.0.1:{FreePorts.Find()}", StringComparison.Ordinal)
        );
        await tab.Link("Node 3").First.WaitForAsync();
        tab.AssertCalm();
    }

    private const Microsoft.Playwright.WaitForSelectorState Detached = Microsoft
        .Playwright
        .WaitForSelectorState
        .Detached;
}
