using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Splitting;

namespace Waverless.Scripts.CSharp.Running;

[Collection<SharedRules>]
public sealed class PairTests(RulesFixture rules)
{
    [FullRunFact]
    public async Task A_script_returns_tuples_and_receives_each_key_with_its_values()
    {
        var ct = TestContext.Current.CancellationToken;
        var script = Script
            .CSharp(
                """
                public static class Words
                {
                    public static IEnumerable<(string, long)> Map(string part) =>
                        part.Trim().Split().Select(word => (word, 1L));

                    public static Dictionary<string, long> Add(Dictionary<string, long[]> words) =>
                        words.ToDictionary(word => word.Key, word => word.Value.Sum());
                }
                """
            )
            .WithManifest(
                """
                fns:
                  map: {split: {size: 6B}}
                  add: {gather: {from: map, grouped: true, combine: add, shares: 1, output: "sums_{}_{}"}}
                """
            );
        await rules.Host.DeployAsync("words", script);
        var runs = rules.Host.Services.GetRequiredService<ISplitRuns>();
        using var input = new MemoryStream("a b a\nb a\n"u8.ToArray());

        await runs.StartAsync("words/map", input, "a", ct);
        var run = await runs.WaitAsync("words/map", "a", ct);

        Assert.Null(run.Error);
        Assert.Equal(
            "a\t3\nb\t2\n",
            await rules.Host.Store("words").GetTextAsync(run.Outputs[0], ct)
        );
    }
}
