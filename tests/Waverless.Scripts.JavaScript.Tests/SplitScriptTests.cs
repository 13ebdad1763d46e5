using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Splitting;

namespace Waverless.Scripts.JavaScript;

[Collection(nameof(JavaScriptNode))]
public sealed class SplitScriptTests(JavaScriptNode node)
{
    [Fact]
    public async Task A_script_receives_parts_and_shares_as_text_even_if_they_are_JSON()
    {
        var ct = TestContext.Current.CancellationToken;
        var script = Script
            .JavaScript(
                """
                export const map = (part) => `${typeof part}\t${part.trim()}\n`;
                export const reduce = (share) => share.toUpperCase();
                """
            )
            .WithManifest(
                """
                fns:
                  map: {split: {size: 3B}}
                  reduce: {gather: {from: map, shares: 1, output: "all_{}_{}"}}
                """
            );
        var (host, app) = await node.DeployAsync(script);
        var runs = host.Services.GetRequiredService<ISplitRuns>();

        await runs.StartAsync($"{app}/map", new MemoryStream("12\nab\n"u8.ToArray()), "a", ct);
        var run = await runs.WaitAsync($"{app}/map", "a", ct);

        Assert.Null(run.Error);
        Assert.Equal("STRING\t12\nSTRING\tAB\n", await host.Store(app).GetTextAsync("all_a_0", ct));
    }
}
