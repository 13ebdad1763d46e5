using System.Diagnostics;
using System.Globalization;

namespace Waverless.Scripts.Engine;

/// <summary>Corrects the days on which zones such as Asia/Jerusalem change their clocks.</summary>
/// <remarks>
/// The engine has only a rule for recent years, such as <c>M3.4.4/26</c> for 26 hours after the start of
/// March's fourth Thursday. .NET drops the whole days of such a rule, so this class lists its transitions.
/// </remarks>
internal static class TimeZones
{
    private const int LastYear = 2100;

    private static readonly TimeSpan Saving = TimeSpan.FromHours(1);

    public static void Install() =>
        Redirects.Wrap(
            typeof(TimeZoneInfo),
            "TZif_GenerateAdjustmentRules",
            CreateRules,
            CreateOriginal
        );

    private static void CreateRules(
        out object? rules,
        TimeSpan offset,
        DateTime[] times,
        byte[] indexes,
        LocalTime[] kinds,
        string? future
    )
    {
        if (
            future?.Split(',') is [_, var first, var second]
            && Rule.Parse(first) is { } start
            && Rule.Parse(second) is { } end
            && (start.IsOnAnotherDay || end.IsOnAnotherDay)
            && times is [.., var last]
        )
        {
            var latest = kinds[indexes[^1]];
            var standard = latest.IsDaylight ? latest.Offset - Saving : latest.Offset;
            var (allTimes, allIndexes) = (new List<DateTime>(times), new List<byte>(indexes));
            for (var half = 2 * last.Year; half / 2 <= LastYear; half++)
            {
                var isStart = (half % 2 == 0) == (start.Month < end.Month);
                var time = (isStart ? start.In(half / 2) : end.In(half / 2) - Saving) - standard;
                if (time > last)
                {
                    allTimes.Add(time);
                    allIndexes.Add((byte)(kinds.Length + (isStart ? 1 : 0)));
                }
            }

            (times, indexes) = (allTimes.ToArray(), allIndexes.ToArray());
            kinds = [.. kinds.AsSpan(), new(standard, false), new(standard + Saving, true)];
        }

        CreateOriginal(out rules, offset, times, indexes, kinds, future);
    }

    private static void CreateOriginal(
        out object? rules,
        TimeSpan offset,
        DateTime[] times,
        byte[] indexes,
        LocalTime[] kinds,
        string? future
    ) => throw new UnreachableException();

    /// <summary>Has the layout of .NET's <c>TZifType</c>.</summary>
    private readonly record struct LocalTime(TimeSpan Offset, bool IsDaylight, byte NameIndex = 0);

    /// <summary>A yearly transition. Week 5 is the last week of the month.</summary>
    private sealed record Rule(int Month, int Week, int Weekday, int Hours)
    {
        public bool IsOnAnotherDay => Hours is < 0 or >= 24;

        public static Rule? Parse(string text) =>
            text.Split('.', '/', ':')
                is [['M', .. var month], var week, var day, .. { Length: < 2 } time]
                ? new(Number(month), Number(week), Number(day), time is [] ? 2 : Number(time[0]))
                : null;

        public DateTime In(int year)
        {
            var first = new DateTime(year, Month, 1, 0, 0, 0, DateTimeKind.Utc);
            var day = first.AddDays(((Weekday - (int)first.DayOfWeek + 7) % 7) + (7 * (Week - 1)));
            return (day.Month == Month ? day : day.AddDays(-7)).AddHours(Hours);
        }

        private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
    }
}
