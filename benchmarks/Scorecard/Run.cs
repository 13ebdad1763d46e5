using System.Diagnostics;
using System.Globalization;
using Harness.Nodes;

namespace Scorecard;

/// <summary>Runs benchmarks one after the other and prints their results.</summary>
internal static class Run
{
    /// <summary>
    /// Returns 0 if all targets were met, and 1 if one was missed or could not be measured.
    /// </summary>
    public static async Task<int> AllAsync(IReadOnlyList<IRow> rows, Options options)
    {
        var arguments = string.Join(' ', Environment.GetCommandLineArgs()[1..]);
        Console.WriteLine(
            $"dotnet run -c Release --project benchmarks/Scorecard -- {arguments}".TrimEnd(' ', '-')
        );
        Console.WriteLine(Machine.Describe());
        Print("row", "measured", "baseline", "spreads, %", "ratio", "bar", "", "against");
        List<Line> lines = [];
        Queue<Line> details = [];
        var failed = 0;
        var clock = Stopwatch.StartNew();
        foreach (var row in options.Select(rows))
        {
            var isLead = Lead.Contains(row);
            if (!isLead)
            {
                PrintDetails(details);
            }

            if (clock.Elapsed > options.Budget)
            {
                Console.WriteLine($"{row.Name}: not run, because the time of --budget is over.");
                continue;
            }

            if (row.IsLong && !options.Long)
            {
                Console.WriteLine(
                    $"{row.Name}: skipped, because it takes minutes. Use --long to run it."
                );
                continue;
            }

            if (row.Missing is { } missing)
            {
                Console.WriteLine($"{row.Name}: not run. {missing}");
                continue;
            }

            await Console.Error.WriteLineAsync($"{clock.Elapsed.TotalSeconds:0} s: {row.Name}");
            WarmUp.Timeout = options.WarmUpTimeout * (isLead ? Lead.WarmUpFactor : 1);
            Comparison.RoundsMin = isLead ? Lead.Rounds : 0;
            try
            {
                var unsynced = BenchmarkNode.UnsyncedStarts;
                var measured = await row.MeasureAsync();
                var settings = Settings.Of(row.Name, BenchmarkNode.UnsyncedStarts > unsynced);
                foreach (var (index, line) in measured.Index())
                {
                    lines.Add(line with { Settings = settings });
                    if (isLead && index > 0)
                    {
                        details.Enqueue(lines[^1]);
                    }
                    else
                    {
                        Print(lines[^1]);
                    }
                }
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                failed++;
                Console.WriteLine($"{row.Name}: SHORT, could not be measured: {e}");
            }

            GC.Collect();
        }

        PrintDetails(details);
        if (options.JsonFile is { } file)
        {
            await ScorecardJson.WriteAsync(file, lines);
        }

        return failed == 0 && lines.All(line => line.IsOk) ? 0 : 1;
    }

    /// <summary>Ends the leading lines, and prints the other lines of their benchmarks.</summary>
    private static void PrintDetails(Queue<Line> details)
    {
        if (details.Count > 0)
        {
            Console.WriteLine();
        }

        while (details.TryDequeue(out var line))
        {
            Print(line);
        }
    }

    private static void Print(Line line) =>
        Print(
            line.Row,
            $"{Number(line.Measured)} {line.Unit}",
            $"{Number(line.Baseline)} {line.Unit}",
            $"{Percent(line.Rounds?.MeasuredSpread)} / {Percent(line.Rounds?.BaselineSpread)}",
            line.Ratio.ToString("0.00", CultureInfo.InvariantCulture),
            line.Bar.Text(line.Unit),
            line.Verdict,
            line.Remarks
        );

    private static void Print(
        string row,
        string measured,
        string baseline,
        string spreads,
        string ratio,
        string bar,
        string verdict,
        string against
    ) =>
        Console.WriteLine(
            $"{row, -36}{measured, 14}{baseline, 14}{spreads, 12}{ratio, 8}  "
                + $"{bar, -11}{verdict, -6}{against}"
        );

    private static string Percent(double? share) =>
        (100 * share)?.ToString("0", CultureInfo.InvariantCulture) ?? "-";

    private static string Number(double value) =>
        value.ToString(value < 100 ? "0.00" : "0", CultureInfo.InvariantCulture);
}
