using System.Diagnostics;
using System.Globalization;
using Harness.Nodes;
using Scorecard.Children;
using Waverless.Scripts;

namespace Scorecard.Rows;

/// <summary>The memory and start time that 10,000 deployed scripts add to a new process.</summary>
internal sealed class IdleScriptsRow : IRow
{
    private const int Count = 10_000;
    private const int Rounds = 5;
    private const string Against = "added to a process with one script, which is the baseline";

    public string Name => "script-idle";

    public bool IsLong => true;

    /// <summary>Prints the milliseconds to start a node and call a script, then the resident bytes.</summary>
    public static async Task<int> RunChildAsync(string folder)
    {
        var began = Stopwatch.GetTimestamp();
        await using var node = await PricingRule.StartAsync(folder, ScriptLanguage.JavaScript);
        await PricingRule.CallAsync(node, "t0");
        Console.WriteLine((long)Stopwatch.GetElapsedTime(began).TotalMilliseconds);
        await Task.Delay(TimeSpan.FromSeconds(1));
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive);
        Console.WriteLine(Environment.WorkingSet);
        return 0;
    }

    private static async Task DeployAsync(string folder, int count)
    {
        await using var node = await PricingRule.StartAsync(folder, ScriptLanguage.JavaScript);
        for (var tenant = 0; tenant < count; tenant++)
        {
            await PricingRule.DeployAsync(node, $"t{tenant}", PricingRule.JavaScript(tenant));
        }
    }

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await DeployAsync(data.At("one"), 1);
        await DeployAsync(data.At("many"), Count);
        var (one, many) = (await StartAsync(data.At("one")), await StartAsync(data.At("many")));
        return
        [
            new(
                "10,000 scripts, memory of each",
                "KB",
                (many.Kb - one.Kb) / Count,
                one.Kb,
                many.Kb / one.Kb,
                Bar.AtMost(20),
                Against
            ),
            new(
                "10,000 scripts, start time",
                "ms",
                many.Ms - one.Ms,
                one.Ms,
                many.Ms / one.Ms,
                Bar.AtMost(1_000),
                Against
            ),
        ];
    }

    private static async Task<(double Ms, double Kb)> StartAsync(string folder)
    {
        var (times, sizes) = (new double[Rounds], new double[Rounds]);
        for (var round = 0; round < Rounds; round++)
        {
            using var child = Child.Start("scripts", folder);
            times[round] = double.Parse(
                (await child.ReadLineAsync())!,
                CultureInfo.InvariantCulture
            );
            sizes[round] = double.Parse(
                (await child.ReadLineAsync())!,
                CultureInfo.InvariantCulture
            );
            await child.StopAsync();
        }

        return (Comparison.Median(times), Comparison.Median(sizes) / 1_000);
    }
}
