using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using Waverless.Dashboard.Hosts;

namespace Waverless.Dashboard.Views;

public sealed class TenantTests(Site site)
{
    [DeepRunFact]
    [ExpectsLog(Faults.Functions)]
    public async Task Rows_lead_to_their_tenant_and_the_filter_confines_lists_and_actions()
    {
        await using var node = await LiveCluster.StartAsync(1, configure: Depot.AddTo);
        await Depot.FillAsync(node.Services);
        await using var tab = await site.OpenAsync("workflows", node.Address);
        await Row(tab, Depot.Odd).GetByRole(AriaRole.Button).ClickAsync();
        await tab.Field("Name of the event").FillAsync("go");
        await tab.Field("Data of the event").FillAsync("\"done\"");
        await tab.Button("Send the event").ClickAsync();
        await Row(tab, Depot.Odd).GetByText("succeeded").WaitForAsync();

        await tab.Field("Tenant").FillAsync("acme");
        await Row(tab, Depot.Odd).WaitForAsync(new() { State = WaitForSelectorState.Detached });
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "Dead letters" }).ClickAsync();
        await tab.Button("Drop all").ClickAsync();
        await tab.Answer("Drop all").ClickAsync();
        await tab.SeeAsync("No matching dead letters");
        await tab.Field("Tenant").FillAsync("");
        await Row(tab, Depot.Odd).WaitForAsync();
        tab.AssertCalm();
    }

    [DeepRunFact]
    [ExpectsLog(Faults.Functions)]
    public async Task Entities_are_a_table_with_filters_and_links_to_their_keys()
    {
        await using var node = await LiveCluster.StartAsync(1, configure: Depot.AddTo);
        await Depot.FillAsync(node.Services);
        await using var tab = await site.OpenAsync("data/depot", node.Address);
        await tab.Link("Parcel").ClickAsync();
        await tab.SeeAsync("***");
        await Row(tab, "<i>Rome")
            .First.GetByText($"{long.MaxValue}", new() { Exact = true })
            .WaitForAsync();

        await tab.Field("Index").SelectOptionAsync("City,Weight");
        await tab.Field("City equals").FillAsync("Oslo");
        await tab.Field("Weight from").FillAsync("9.6");
        await Eventually.HoldsAsync(() => tab.Page.Url.Contains("from=9.6"));
        await Row(tab, "acme")
            .GetByText("parcel_2")
            .WaitForAsync(new() { State = WaitForSelectorState.Detached });
        await tab.AssertAccessibleAsync();
        await tab.PictureAsync("entities");
        await Row(tab, "acme").GetByText("parcel_1").ClickAsync();
        await tab.Button("Edit").WaitForAsync();
        tab.AssertCalm();
    }

    [DeepRunFact]
    [ExpectsLog(Faults.Functions)]
    public async Task The_page_of_a_tenant_pauses_it_and_leads_to_its_work_and_data()
    {
        await using var node = await LiveCluster.StartAsync(
            1,
            configure: waverless =>
                Depot.AddTo(waverless.AddFunction("unused/read", () => "", f => f.Reads("note")))
        );
        await Depot.FillAsync(node.Services);
        await using var tab = await site.OpenAsync("tenants", node.Address);
        await tab.Link(Depot.Odd).ClickAsync();
        var state = tab.Field("State of the tenant");
        await state.GetByText("Pause").ClickAsync();
        await state.GetByText("paused").WaitForAsync();
        await tab.Link("Running workflows 1").WaitForAsync();
        await tab.Link("Dead letters 1").WaitForAsync();
        await tab.AssertAccessibleAsync();
        await tab.PictureAsync("tenant");

        await tab.Link("depot").WaitForAsync();
        Assert.Equal(0, await tab.Link("unused").CountAsync());
        await tab.Link("depot").ClickAsync();
        await tab.Link("Tour").ClickAsync();
        await tab.SeeAsync("Friday");
        await tab.Link("Graph").ClickAsync();
        await tab.Page.GetByText("workflow", new() { Exact = true }).First.WaitForAsync();
        await tab.PictureAsync("workflow-graph");
        tab.AssertCalm();
    }

    private static ILocator Row(Tab tab, string text) =>
        tab.Page.GetByRole(AriaRole.Row).Filter(new() { HasText = text });
}
