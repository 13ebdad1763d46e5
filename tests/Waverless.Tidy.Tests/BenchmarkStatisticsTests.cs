using System.Diagnostics;
using Scorecard;

namespace Waverless.Tidy;

/// <summary>Gives the same figures to the scorecard and to the scripts that compare products.</summary>
public sealed class BenchmarkStatisticsTests
{
    [Theory]
    [InlineData(true, 0, new[] { 10, 50, 100, 104, 98, 103 })]
    [InlineData(true, 19, new[] { 0, 0, 0, 0 })]
    [InlineData(false, 20, new[] { 100, 100, 100, 100 })]
    [InlineData(false, 0, new[] { 0, 100, 0 })]
    [InlineData(false, 0, new[] { 100, 103, 106, 109 })]
    [InlineData(false, 0, new[] { 109, 106, 103, 100 })]
    public void A_product_is_level_without_a_trend_or_compilation(
        bool isLevel,
        int methods,
        int[] windows
    )
    {
        Assert.Equal(isLevel, Statistics.IsLevel([.. windows], methods));
        Assert.Equal(isLevel ? 0 : 1, Awk("level", windows.Select(one => $"{one} {methods}")).Code);
    }

    [Theory]
    [InlineData(100, 15, false, new[] { 110, 95, 100 })]
    [InlineData(100, 16, true, new[] { 102, 110, 94, 98 })]
    [InlineData(100, 4, false, new[] { 900, 98, 100, 100, 1, 100, 100, 100, 102, 100 })]
    public void A_baseline_with_a_spread_above_15_percent_is_noisy(
        int median,
        int percent,
        bool isNoisy,
        int[] rounds
    )
    {
        var spread = Statistics.Spread([.. rounds]);
        Assert.Equal(median, Statistics.Median([.. rounds]));
        Assert.Equal(percent / 100.0, spread);
        Assert.Equal(isNoisy, Statistics.IsNoisy(spread));
        Assert.Contains(
            $"wolverine {median} ({percent} %) | 2.50x | >= 2.5x | ok{(isNoisy ? ", NOISY" : "")} |",
            Awk(
                "table",
                ["queued\twl-pg\t250", .. rounds.Select(one => $"queued\twolverine\t{one}")]
            ).Text,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_single_round_and_a_median_of_zero_have_no_spread()
    {
        Assert.Null(Statistics.Spread([5]));
        Assert.Null(Statistics.Spread([0, 0, 1]));
    }

    [Theory]
    [InlineData("warm-sql\twl-pg\t900", "SHORT", 0)]
    [InlineData("unlevel\tnpgsql\tsql", "SHORT, NOT LEVEL", 0)]
    [InlineData("sql\tnpgsql\tFAILED:connection", "FAILED", 1)]
    public void A_ratio_ignores_the_warm_up_and_shows_failures(
        string record,
        string verdict,
        int code
    )
    {
        var table = Awk("table", ["sql\twl-pg\t99", "sql\tnpgsql\t100", record]);
        Assert.Contains($"| 0.99x | >= 1.0x | {verdict} |", table.Text, StringComparison.Ordinal);
        Assert.Equal(code, table.Code);
    }

    private static (int Code, string Text) Awk(string script, IEnumerable<string> lines)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The comparison of products needs Linux.");
        using var awk = Process.Start(
            new ProcessStartInfo("awk", [Repository.Text($"benchmarks/Peers/{script}.awk")])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                Environment = { ["LC_ALL"] = "C" },
            }
        )!;
        awk.StandardInput.WriteLine(string.Join('\n', lines));
        awk.StandardInput.Close();
        var text = awk.StandardOutput.ReadToEnd();
        awk.WaitForExit();
        return (awk.ExitCode, text);
    }
}
