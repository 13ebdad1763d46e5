using System.Net.Http.Json;
using Waverless.Dashboard.Hosts;
using Waverless.Scripts;

namespace Waverless.Dashboard.Actions;

/// <summary>The editor of scripts.</summary>
public sealed class ScriptTests(Site site)
{
    private const string Source = """
        export async function discount(order, { store }) {
          console.log('total is', order.total);
          await store.set('last-order', order);
          return order.total * ;
        }
        """;

    [DeepRunFact]
    public async Task A_script_is_created_corrected_tried_deployed_and_rolled_back()
    {
        await using var node = await LiveCluster.StartAsync(
            1,
            configure: JavaScriptEngine.AddOrSkip()
        );
        await using var tab = await site.OpenAsync("apps", node.Address);
        await tab.Button("New script").ClickAsync();
        await tab.Field("App name").FillAsync("acme");
        await tab.Button("Create").ClickAsync();
        var code = tab.Field("Text of app.js");
        await code.FillAsync(Source);
        await tab.Button("app.yaml").ClickAsync();
        await tab.Button("Check").ClickAsync();
        await tab.SeeAsync("app.js:4");
        Assert.Equal(
            4,
            await code.EvaluateAsync<int>(
                "c => c.value.slice(0, c.selectionStart).split('\\n').length"
            )
        );
        await tab.PictureAsync("script-error");

        var corrected = Source.Replace("* ;", "* 0.5;", StringComparison.Ordinal);
        await code.FillAsync(corrected);
        await tab.Link("Apps").First.ClickAsync();
        await tab.Link("Continue editing acme").ClickAsync();
        await tab.Button("Deploy script").ClickAsync();
        await tab.SeeAsync("Processor time");
        await tab.Field("Input as JSON").FillAsync("""{"total": 8642}""");
        await tab.Button("Try").ClickAsync();
        await tab.SeeAsync("4321");
        await tab.SeeAsync("total is 8642");
        await tab.SeeAsync("Would write");
        await tab.AssertAccessibleAsync();
        await tab.PictureAsync("script");

        await code.FillAsync("export const charge = () => 1, discount = () => 7530 + 1;");
        await tab.Button("Try").ClickAsync();
        await tab.SeeAsync("7531");
        await code.FillAsync("export const charge = () => 1, rebate = () => 2;");
        await tab.Button("Try").ClickAsync();
        await tab.SeeAsync("Choose the function to try");

        await code.FillAsync(corrected + "// mine");
        using var other = new HttpClient { BaseAddress = node.Address };
        var files = new[] { new { path = "app.js", text = corrected + "// theirs" } };
        using var response = await other.PutAsJsonAsync(
            "/_waverless/api/v1/scripts/acme",
            new { files }
        );
        await tab.Button("Deploy script").ClickAsync();
        await tab.Button("Deploy anyway").ClickAsync();
        await tab.Button("Activate").Nth(1).ClickAsync();
        await tab.Button("Switch").ClickAsync();
        await Eventually.HoldsAsync(async () => await code.InputValueAsync() == corrected);
        tab.AssertCalm(provoked: "409");
    }

    [DeepRunFact]
    public async Task A_node_without_scripts_offers_no_editor()
    {
        await using var tab = await site.OpenAsync("apps");
        await tab.Link("shop").WaitForAsync();

        Assert.Equal(0, await tab.Button("New script").CountAsync());
    }
}
