using TimeZoneConverter;
using Waverless.Apps;

namespace Waverless.Timers;

/// <summary>The store contains one name for each time zone, whatever name was specified.</summary>
public sealed class TimeZoneTests
{
    [Theory]
    [InlineData("W. Europe Standard Time", "Europe/Berlin")]
    [InlineData("Eastern Standard Time", "America/New_York")]
    [InlineData("tokyo standard time", "Asia/Tokyo")]
    [InlineData("Europe/Vienna", "Europe/Vienna")]
    [InlineData("India Standard Time", "Asia/Calcutta")]
    [InlineData("Central Asia Standard Time", "Asia/Bishkek")]
    [InlineData("Mountain Standard Time (Mexico)", "America/Mazatlan")]
    [InlineData("utc-11", "Etc/GMT+11")]
    [InlineData("UTC", "UTC")]
    public void A_Windows_zone_name_is_converted_to_the_IANA_name(string name, string expected)
    {
        var timer = FunctionTimer.ByCron("0 9 * * *", name);
        Assert.Equal(expected, timer.Zone);
        Assert.True(CronSyntax.TryFindZone(name, out var zone, out _));
        Assert.True(CronSyntax.TryFindZone(expected, out var same, out _));
        Assert.Equal(same.BaseUtcOffset, zone.BaseUtcOffset);
    }

    [Fact]
    public void Every_Windows_zone_name_resolves_on_this_machine()
    {
        // Windows gets new zones with its updates.
        foreach (
            var name in TZConvert.KnownWindowsTimeZoneIds.Where(name =>
                !OperatingSystem.IsWindows() || TimeZoneInfo.TryFindSystemTimeZoneById(name, out _)
            )
        )
        {
            Assert.True(CronSyntax.IsKnownZone(name), name);
            Assert.True(CronSyntax.TryFindZone(name, out _, out var reason), reason);
        }
    }

    [Fact]
    public void Every_IANA_name_is_known_and_stored_unchanged() =>
        Assert.All(
            TZConvert.KnownIanaTimeZoneNames,
            name =>
                Assert.Equal(
                    (name, true),
                    (CronSyntax.IanaName(name), CronSyntax.IsKnownZone(name))
                )
        );

    [Theory]
    [InlineData("America/Scoresbysund", -2, -1)]
    [InlineData("Antarctica/Vostok", 5, 5)]
    [InlineData("antarctica/casey", 8, 8)]
    public void A_zone_that_has_moved_has_its_current_offsets_on_Windows(
        string name,
        int january,
        int july
    )
    {
        Assert.True(CronSyntax.TryFindZone(CronSyntax.IdOnWindows(name), out var zone, out _));
        var winter = new DateTimeOffset(2026, 1, 15, 0, 0, 0, TimeSpan.Zero);
        Assert.Equal(january, zone.GetUtcOffset(winter).TotalHours);
        Assert.Equal(july, zone.GetUtcOffset(winter.AddMonths(6)).TotalHours);
    }

    [Fact]
    public void A_zone_is_found_under_its_other_names()
    {
        Assert.Equal(TimeSpan.FromMinutes(345), ZoneAliases.Find("asia/katmandu")?.BaseUtcOffset);
        Assert.Null(ZoneAliases.Find("Mars/Olympus"));
    }

    [Fact]
    public void A_timer_stored_with_a_Windows_zone_name_equals_its_IANA_equivalent()
    {
        var now = Record("Europe/Berlin");
        var before = now.Encode();
        var old = new TimerRecord
        {
            Function = "f",
            When = now.When with { Zone = "W. Europe Standard Time" },
        }.Encode();
        Assert.NotEqual(before, old);
        Assert.True(TimerRecord.Decode(old)!.IsSameAs(now));
    }

    [Fact]
    public void An_unknown_zone_is_rejected_with_its_name()
    {
        var fault = Assert.Throws<ArgumentException>(() =>
            FunctionTimer.ByCron("0 9 * * *", "Europe/Berln")
        );
        Assert.Contains("'Europe/Berln' is not known", fault.Message, StringComparison.Ordinal);
    }

    private static TimerRecord Record(string zone) =>
        new() { Function = "f", When = FunctionTimer.ByCron("0 9 * * *", zone) };
}
