using CsCheck;
using Microsoft.Extensions.Time.Testing;
using Waverless.Apps;
using Waverless.Binary;

namespace Waverless.Scheduling.Characters;

public sealed class FunctionStatisticsCodecTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void A_merged_report_reproduces_the_statistics_on_another_node()
    {
        var (here, there) = (
            new FunctionStatisticsTable(_time),
            new FunctionStatisticsTable(_time)
        );
        Run(here, "a/f", times: 7);
        here.RecordColdStart("a", 80_000);
        here.Fold();

        Assert.True(there.TryMergeReport(Told(here)));
        there.Fold();

        var function = FunctionAddress.Parse("a/f");
        Assert.Equal(here.CharacterOf(function, true), there.CharacterOf(function, true));
        Assert.Equal(7, there.Of(function)!.Current.Runs);
    }

    [Fact]
    public void A_report_includes_trigger_edges()
    {
        var (here, there) = (
            new FunctionStatisticsTable(_time),
            new FunctionStatisticsTable(_time)
        );
        Run(here, "a/f", times: 5);
        for (var i = 0; i < 5; i++)
        {
            here.Of(FunctionAddress.Parse("a/f"))!.RecordTrigger(77, 78, 900);
        }

        here.Fold();
        Assert.True(there.TryMergeReport(Told(here)));
        there.Fold();

        var edge = Assert.Single(there.Of(FunctionAddress.Parse("a/f"))!.Edges.ToArray());
        Assert.Equal((77ul, 78ul, 5f), (edge.Target, edge.App, edge.Delay.All.Total));
    }

    [Fact]
    public void Statistics_are_reported_only_once()
    {
        var table = new FunctionStatisticsTable(_time);
        Run(table, "a/f", times: 5);
        table.Fold();

        Assert.NotEmpty(Told(table));
        Assert.Empty(Told(table));
        table.Fold();
        Assert.Empty(Told(table));
    }

    [Fact]
    public void Statistics_received_from_another_node_are_not_forwarded()
    {
        var (here, there) = (
            new FunctionStatisticsTable(_time),
            new FunctionStatisticsTable(_time)
        );
        Run(here, "a/f", times: 5);
        here.Fold();
        there.TryMergeReport(Told(here));
        there.Fold();

        Assert.Empty(Told(there));
    }

    [Fact]
    public void Statistics_that_exceed_one_report_are_spread_over_several_reports()
    {
        var (here, there) = (
            new FunctionStatisticsTable(_time),
            new FunctionStatisticsTable(_time)
        );
        for (var i = 0; i < 100; i++)
        {
            Run(here, $"app{i}/f", times: 3);
        }

        here.Fold();
        var reports = 0;
        while (Told(here) is { Length: > 0 } told)
        {
            Assert.InRange(told.Length, 1, StatisticsLimits.ReportBytesMax);
            Assert.True(there.TryMergeReport(told));
            reports++;
        }

        there.Fold();
        Assert.InRange(reports, 2, 50);
        Assert.Equal(100, there.Count);
        Assert.All(there.Profiles, profile => Assert.Equal(3, profile.Current.Runs));
    }

    [Fact]
    public void The_widest_histogram_fits_into_a_report()
    {
        var table = new FunctionStatisticsTable(_time);
        var profile = table.Of(FunctionAddress.Parse("a/f"))!;
        for (var bucket = 0; bucket < LogBuckets.Count; bucket++)
        {
            for (var i = 0; i < 20_000; i++)
            {
                profile.RecordTrigger(1, 2, (long)LogBuckets.Middle(bucket));
            }
        }

        table.Fold();

        Assert.NotEmpty(Told(table));
    }

    [Fact]
    public void A_histogram_too_large_for_the_report_does_not_block_other_functions()
    {
        var (here, there) = (
            new FunctionStatisticsTable(_time),
            new FunctionStatisticsTable(_time)
        );
        for (var i = 0; i < 20; i++)
        {
            Run(here, $"narrow{i}/f", times: 3);
            var wide = here.Of(FunctionAddress.Parse($"wide{i}/f"))!;
            for (var bucket = 0; bucket < LogBuckets.Count; bucket++)
            {
                wide.Record(Measure.Run, (long)LogBuckets.Middle(bucket));
            }
        }

        here.Fold();
        var room = new byte[StatisticsLimits.ReportBytesMin];
        while (here.WriteReport(room) is > 0 and var told)
        {
            Assert.True(there.TryMergeReport(room.AsSpan(0, told)));
        }

        Assert.Equal(20, there.Count);
    }

    [Fact]
    public void Random_bytes_are_rejected_or_harmless() =>
        Gen
            .Byte.Array[0, 200]
            .Seeded()
            .Sample(bytes =>
            {
                var table = new FunctionStatisticsTable(_time);
                var isTaken = table.TryMergeReport(bytes);
                table.Fold();
                Assert.True(isTaken || table.Count == 0);
                Assert.All(table.Profiles, profile => Assert.True(profile.Current.Runs >= 0));
            });

    [Fact]
    public void A_truncated_report_that_is_rejected_merges_nothing()
    {
        var here = new FunctionStatisticsTable(_time);
        Run(here, "a/f", times: 7);
        here.Fold();
        var told = Told(here);
        for (var length = 1; length < told.Length; length++)
        {
            var there = new FunctionStatisticsTable(_time);
            Assert.False(
                there.TryMergeReport(told.AsSpan(0, length)),
                $"{length} of {told.Length} bytes"
            );
            Assert.Equal(0, there.Count);
        }
    }

    private static void Run(FunctionStatisticsTable table, string function, int times)
    {
        var profile = table.Of(FunctionAddress.Parse(function))!;
        for (var i = 0; i < times; i++)
        {
            profile.Record(Measure.Run, 2_000);
        }
    }

    private static byte[] Told(FunctionStatisticsTable table)
    {
        var room = new byte[StatisticsLimits.ReportBytesMax];
        return room[..table.WriteReport(room)];
    }
}
