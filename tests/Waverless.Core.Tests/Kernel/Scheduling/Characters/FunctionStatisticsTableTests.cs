using Microsoft.Extensions.Time.Testing;
using Waverless.Apps;

namespace Waverless.Scheduling.Characters;

public sealed class FunctionStatisticsTableTests
{
    private static readonly FunctionAddress Count = FunctionAddress.Parse("words/count");
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void An_empty_table_returns_default_statistics() =>
        Assert.Equal(
            new FunctionCharacter { IsStateless = true },
            new FunctionStatisticsTable(_time).CharacterOf(Count, isStateless: true)
        );

    [Fact]
    public void Recorded_values_are_available_after_a_fold()
    {
        var table = Recorded(runs: 10);

        var known = table.CharacterOf(Count, isStateless: false);

        Assert.InRange(known.RunMs, 4.4f, 5.6f);
        Assert.InRange(known.KvBytes, 2_600, 3_400);
        Assert.Equal(2, known.KvCalls);
        Assert.InRange(known.ColdStartMs, 70, 90);
    }

    [Fact]
    public void A_function_that_never_ran_is_estimated_from_other_functions()
    {
        var table = Recorded(runs: 10);

        var guessed = table.CharacterOf(FunctionAddress.Parse("other/new"), isStateless: true);

        Assert.InRange(guessed.RunMs, 4.4f, 5.6f);
        Assert.InRange(guessed.ColdStartMs, 70, 90);
        Assert.Equal(0, guessed.KvBytes);
    }

    [Fact]
    public void Recent_runs_outweigh_old_runs()
    {
        var table = Recorded(runs: 1_000);
        _time.Advance(TimeSpan.FromSeconds(8 * StatisticsLimits.HalfLifeSeconds));
        table.Fold();
        for (var i = 0; i < 100; i++)
        {
            table.Of(Count)!.Record(Measure.Run, 50_000);
        }

        table.Fold();

        Assert.InRange(table.CharacterOf(Count, false).RunMs, 40, 56);
    }

    [Fact]
    public void Statistics_of_a_rarely_run_function_survive_decay_within_the_retention()
    {
        var table = Recorded(runs: 3);
        _time.Advance(TimeSpan.FromSeconds(StatisticsLimits.RetentionSeconds - 1));
        table.Fold();

        Assert.InRange(table.CharacterOf(Count, false).RunMs, 4.4f, 5.6f);
    }

    [Fact]
    public void Statistics_of_an_idle_function_are_removed_after_the_retention()
    {
        var table = Recorded(runs: 3);
        var before = table.Of(Count)!;
        _time.Advance(TimeSpan.FromSeconds(StatisticsLimits.RetentionSeconds + 1));
        table.Fold();

        Assert.True(before.IsRemoved);
        Assert.Equal(0, table.Count);
        Assert.False(table.Of(Count)!.IsRemoved);
    }

    [Fact]
    public void Functions_over_the_limit_are_not_tracked()
    {
        var table = new FunctionStatisticsTable(_time);
        for (var i = 0; i < StatisticsLimits.FunctionsMax; i++)
        {
            Assert.NotNull(table.Of(new FunctionAddress("app", "f" + i)));
        }

        Assert.Null(table.Of(Count));
        Assert.Equal(StatisticsLimits.FunctionsMax, table.Count);
    }

    [Fact]
    public void A_function_profile_keeps_at_most_EdgesMax_edges()
    {
        var profile = new FunctionProfile(1, 2);
        for (var i = 1ul; i <= FunctionProfile.EdgesMax + 5; i++)
        {
            profile.RecordTrigger(i, i, 10);
        }

        Assert.Equal(FunctionProfile.EdgesMax, profile.Edges.Length);
    }

    [Fact]
    public void Recorded_times_are_scaled_by_the_node_speed()
    {
        var table = new FunctionStatisticsTable(_time) { Speed = 2 };
        table.RecordColdStart("words", 40_000);
        table.Fold();

        Assert.InRange(table.CharacterOf(Count, false).ColdStartMs, 70, 90);
    }

    [Fact]
    public async Task Concurrent_recording_keeps_all_edges_and_an_approximate_run_count()
    {
        const int Runs = 20_000;
        var table = new FunctionStatisticsTable(_time);
        var profile = table.Of(Count)!;
        await Task.WhenAll(
            Enumerable
                .Range(0, 4)
                .Select(_ =>
                    Task.Run(
                        () =>
                        {
                            for (var i = 0; i < Runs; i++)
                            {
                                profile.Record(Measure.Run, 100);
                                profile.RecordTrigger((ulong)(i % 8) + 1, 1, 5);
                            }
                        },
                        TestContext.Current.CancellationToken
                    )
                )
        );
        table.Fold();

        Assert.InRange(profile.Current.Runs, Runs / 2, 4 * Runs);
        Assert.Equal(8, profile.Edges.Length);
    }

    [Fact]
    public void Recording_does_not_allocate()
    {
        var profile = new FunctionStatisticsTable(_time).Of(Count)!;
        profile.Record(Measure.Run, 1);
        profile.RecordTrigger(1, 2, 3);
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < 1_000; i++)
        {
            profile.Record(Measure.Run, i);
            profile.RecordTrigger(1, 2, i);
        }

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    private FunctionStatisticsTable Recorded(int runs)
    {
        var table = new FunctionStatisticsTable(_time);
        var profile = table.Of(Count)!;
        for (var i = 0; i < runs; i++)
        {
            profile.Record(Measure.Run, 5_000);
            profile.Record(Measure.RoundTrips, 2);
            profile.Record(Measure.Read, 1_000);
            profile.Record(Measure.Written, 2_000);
        }

        table.RecordColdStart("words", 80_000);
        table.Fold();
        return table;
    }
}
