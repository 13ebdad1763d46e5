using System.Globalization;
using Waverless.Apps;

namespace Waverless.Timers;

/// <summary>
/// Due times of timers. Daylight saving time is handled as documented by Cronos: a skipped time
/// runs after the change, a fixed hour runs once if it is repeated, and intervals such as every
/// hour run in both repeated hours.
/// </summary>
public sealed class TimerScheduleTests
{
    private const string Berlin = "Europe/Berlin";

    [Fact]
    public void An_occurrence_in_the_hour_skipped_by_DST_fires_at_the_end_of_that_hour() =>
        Assert.Equal(
            ["2026-03-28 02:30 +01", "2026-03-29 03:00 +02", "2026-03-30 02:30 +02"],
            Moments("30 2 * * *", Berlin, "2026-03-28T00:00:00Z", 3)
        );

    [Fact]
    public void An_occurrence_in_the_hour_repeated_by_DST_fires_once() =>
        Assert.Equal(
            ["2026-10-24 02:30 +02", "2026-10-25 02:30 +02", "2026-10-26 02:30 +01"],
            Moments("30 2 * * *", Berlin, "2026-10-24T00:00:00Z", 3)
        );

    [Fact]
    public void A_half_hourly_schedule_continues_through_the_hour_repeated_by_DST() =>
        Assert.Equal(
            [
                "2026-10-25 02:00 +02",
                "2026-10-25 02:30 +02",
                "2026-10-25 02:00 +01",
                "2026-10-25 02:30 +01",
                "2026-10-25 03:00 +01",
            ],
            Moments("*/30 * * * *", Berlin, "2026-10-24T23:59:00Z", 5)
        );

    [Fact]
    public void A_half_hourly_schedule_omits_the_hour_skipped_by_DST() =>
        Assert.Equal(
            ["2026-03-29 01:30 +01", "2026-03-29 03:00 +02", "2026-03-29 03:30 +02"],
            Moments("*/30 * * * *", Berlin, "2026-03-29T00:01:00Z", 3)
        );

    [Fact]
    public void A_UTC_schedule_is_not_affected_by_DST() =>
        Assert.Equal(
            ["2026-03-29 02:30 +00", "2026-03-30 02:30 +00"],
            Moments("30 2 * * *", "UTC", "2026-03-29T00:00:00Z", 2)
        );

    [Fact]
    public void The_first_of_six_cron_fields_is_the_seconds_field() =>
        Assert.Equal(
            [5_000, 20_000, 35_000],
            Due(FunctionTimer.ByCron("5/15 * * * * *"), 5_000, 40_000, 10).Last
        );

    [Fact]
    public void An_interval_is_measured_from_the_previous_occurrence() =>
        Assert.Equal(
            [1_000, 1_250, 1_500],
            Due(FunctionTimer.Every(TimeSpan.FromMilliseconds(250)), 1_000, 1_749, 10).Last
        );

    [Theory]
    [InlineData("* * * * * *")]
    [InlineData(null)]
    public void The_count_of_missed_occurrences_is_capped(string? cron)
    {
        var timer = cron is null
            ? FunctionTimer.Every(TimeSpan.FromSeconds(1))
            : FunctionTimer.ByCron(cron);
        var all = Due(timer, 1_000, 5_000_000, TimerLimits.CatchUpMax);
        Assert.Equal(TimerLimits.CatchUpMax, all.Last.Count);
        Assert.Equal(5_000_000, all.Last[^1]);
        Assert.Equal(TimerLimits.MissedCountMax, all.Missed);
    }

    [Fact]
    public void Due_returns_the_latest_occurrences_and_counts_the_rest_as_missed()
    {
        var every = Due(FunctionTimer.Every(TimeSpan.FromSeconds(1)), 1_000, 10_500, 3);
        Assert.Equal([8_000, 9_000, 10_000], every.Last);
        Assert.Equal(7, every.Missed);
        var cron = Due(FunctionTimer.ByCron("* * * * * *"), 1_000, 10_500, 3);
        Assert.Equal(every.Last, cron.Last);
        Assert.Equal(7, cron.Missed);
    }

    [Theory]
    [InlineData("* * * * * *", 1)]
    [InlineData("* * * * * *", 1_000)]
    [InlineData("0 * * * *", 1)]
    [InlineData("0 * * * *", 5)]
    [InlineData("30 4 1 * *", 1)]
    [InlineData("59 59 23 31 12 *", 2)]
    public void Due_returns_exactly_the_latest_occurrences_after_a_gap_of_years(
        string expression,
        int max
    )
    {
        var timer = FunctionTimer.ByCron(expression);
        Assert.True(TimerSchedule.TryCreate(timer, out var schedule, out _));
        var first = schedule.After(0)!.Value;
        var now = new DateTimeOffset(2026, 6, 7, 8, 9, 10, TimeSpan.Zero).ToUnixTimeMilliseconds();
        var due = schedule.Due(first, now, max);

        Assert.Equal(max, due.Last.Count);
        Assert.True(schedule.After(due.Last[^1]) > now);
        for (var i = 1; i < due.Last.Count; i++)
        {
            Assert.Equal(due.Last[i], schedule.After(due.Last[i - 1]));
        }
    }

    [Theory]
    [InlineData("* * * *", "fields")]
    [InlineData("* * * * * * *", "fields")]
    [InlineData("61 * * * *", "is invalid")]
    [InlineData("a b c d e", "is invalid")]
    [InlineData("0 0 30 2 *", "never matches")]
    public void A_bad_expression_is_rejected_with_a_reason(string expression, string reason)
    {
        var refused = Assert.Throws<ArgumentException>(() => FunctionTimer.ByCron(expression));
        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
        Assert.Contains(expression, refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Europe/Atlantis")]
    [InlineData("/etc/passwd")]
    [InlineData("../../etc/passwd")]
    public void An_unknown_zone_is_rejected(string zone)
    {
        var refused = Assert.Throws<ArgumentException>(() =>
            FunctionTimer.ByCron("* * * * *", zone)
        );
        Assert.Contains(zone, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_interval_or_due_time_out_of_range_throws()
    {
        Assert.Throws<ArgumentOutOfRangeException>(() =>
            FunctionTimer.Every(TimeSpan.FromMilliseconds(99))
        );
        Assert.Throws<ArgumentOutOfRangeException>(() =>
            FunctionTimer.Every(TimeSpan.FromDays(367))
        );
        Assert.Throws<ArgumentOutOfRangeException>(() =>
            FunctionTimer.Once(DateTimeOffset.UnixEpoch)
        );
    }

    [Theory]
    [InlineData("30s", "30s")]
    [InlineData("0  3 * * *", "0 3 * * *")]
    public void A_parsed_timer_is_formatted_in_manifest_syntax(string text, string expected) =>
        Assert.Equal(expected, Apps.Reading.TimerSyntax.Parse(text)?.ToString());

    [Fact]
    public void ToString_includes_the_settings_that_differ_from_the_defaults()
    {
        var timer = FunctionTimer.ByCron("0 3 * * *", Berlin) with
        {
            Misfire = MisfirePolicy.Skip,
            MayOverlap = true,
        };
        Assert.Equal("0 3 * * * Europe/Berlin misfire Skip overlap", timer.ToString());
    }

    private static DueOccurrences Due(FunctionTimer timer, long nextMs, long nowMs, int max) =>
        TimerSchedule.TryCreate(timer, out var schedule, out _)
            ? schedule.Due(nextMs, nowMs, max)
            : default;

    private static List<string> Moments(string expression, string zone, string after, int count)
    {
        var timer = FunctionTimer.ByCron(expression, zone);
        Assert.True(TimerSchedule.TryCreate(timer, out var schedule, out _));
        Assert.True(CronSyntax.TryFindZone(zone, out var info, out _));
        var moment = DateTimeOffset
            .Parse(after, CultureInfo.InvariantCulture)
            .ToUnixTimeMilliseconds();
        var found = new List<string>();
        for (var i = 0; i < count; i++)
        {
            moment = schedule.After(moment)!.Value;
            var local = TimeZoneInfo.ConvertTime(
                DateTimeOffset.FromUnixTimeMilliseconds(moment),
                info
            );
            found.Add(local.ToString("yyyy-MM-dd HH:mm zz", CultureInfo.InvariantCulture));
        }

        return found;
    }
}
