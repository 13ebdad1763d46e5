using Microsoft.Playwright;
using Waverless.Dashboard.Hosts;
using Waverless.Kv;

namespace Waverless.Dashboard.Views;

/// <summary>Queues show their waiting events, and are paused and limited.</summary>
public sealed class QueueTests(Site site)
{
    [DeepRunFact]
    public async Task A_function_is_paused_inspected_and_resumed_and_a_limit_is_changed()
    {
        await using var node = await LiveCluster.StartAsync(1);
        await using var tab = await site.OpenAsync("queues", node.Address);
        var dialog = tab.Page.GetByRole(AriaRole.Dialog);
        await tab.Button("Pause events").ClickAsync();
        await dialog.GetByLabel("Function").FillAsync("shop/mial");
        await tab.Answer("Pause").ClickAsync();
        await tab.SeeAsync("Did you mean 'mail'?");
        await dialog.GetByLabel("Function").FillAsync("shop/mail");
        await tab.Answer("Pause").ClickAsync();
        await tab.SeeAsync("Paused function 'shop/mail'.");
        foreach (var key in (string[])["acme", "acme", Site.Markup])
        {
            await node.Store.EnqueueTextAsync("mail", "ada", new() { FairnessKey = key });
        }

        await tab.Button("Change").ClickAsync();
        await tab.Field("Rate").FillAsync("50/1m");
        await tab.PictureAsync("queues-limit");
        await tab.Answer("Save").ClickAsync();
        await tab.Button("Reset").WaitForAsync();
        await tab.Page.Mouse.MoveAsync(0, 0);
        await tab.Link(Site.Markup).ClickAsync();
        await tab.SeeAsync("shop#0/");
        await tab.AssertAccessibleAsync();
        await tab.PictureAsync("queues");

        await tab.Button("Resume").First.ClickAsync();
        await tab.Page.Mouse.MoveAsync(0, 0);
        await tab.SeeAsync("No events are waiting or running");
        tab.AssertCalm(provoked: "400");
    }
}
