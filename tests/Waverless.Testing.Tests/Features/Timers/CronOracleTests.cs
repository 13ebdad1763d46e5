using System.Reflection;
using CsCheck;
using Waverless.Apps;
using Waverless.Schedules;

namespace Waverless.Testing.Timers;

/// <summary>Compares the stored form of an expression with the scheduler that it was written for.</summary>
public sealed class CronOracleTests
{
    private const int Occurrences = 12;

    private static readonly string[] Days = ["SUN", "mon", "TUE", "WED", "Thu", "FRI", "SAT"];
    private static readonly string[] Months =
        "JAN FEB MAR apr MAY JUN JUL AUG SEP OCT NOV DEC".Split(' ');

    private static readonly Gen<DateTime> Start = Gen.Int[0, 400_000_000]
        .Select(seconds => new DateTime(2027, 1, 1, 0, 0, 0, DateTimeKind.Utc).AddSeconds(seconds));

    private static readonly Gen<string> Time = Join(Field(0, 59), Field(0, 59), Field(0, 23));

    private static readonly Gen<string> DayOfMonth = Gen.OneOf(
        Field(1, 31),
        OneOf("L", "LW"),
        Gen.Int[1, 31].Select(day => $"{day}W"),
        Gen.Int[1, 30].Select(OneOf("", "W"), (days, suffix) => $"L-{days}{suffix}")
    );

    private static readonly Gen<string> Month = Gen.OneOf(Field(1, 12), Field(1, 12, Months));

    private static readonly Gen<string> Any = OneOf("?", "?", "*");

    private static readonly Gen<string> DayOfWeek = Gen.OneOf(
        Field(1, 7),
        Field(0, 7),
        Field(1, 7, Days),
        Gen.Const("L"),
        OneOf([.. Days, "1", "2", "6", "7"]).Select(OneOf("L", "#1", "#3", "#5"), string.Concat)
    );

    private static readonly Gen<string> SixFields = Gen.Frequency(
        (4, Join(Time, DayOfMonth, Month, Any)),
        (4, Join(Time, Any, Month, DayOfWeek)),
        (1, Join(Time, DayOfMonth, Month, DayOfWeek))
    );

    private static int Samples => DeepRun.Choose(1_000, 100_000);

    [Fact]
    public void A_Quartz_expression_keeps_its_occurrences_or_is_refused()
    {
        var translated = 0;
        Gen.Select(SixFields, OneOf("", "", " *"), Start)
            .Seeded()
            .Sample(
                (fields, year, start) =>
                {
                    if (Translate(fields + year, CronDialect.Quartz) is { } stored)
                    {
                        Interlocked.Increment(ref translated);
                        Assert.Equal(OfQuartz(fields + year, start), OfStored(stored, start));
                    }
                },
                iter: Samples
            );
        Assert.InRange(translated, Samples / 2, Samples);
    }

    [Fact]
    public void A_Quartz_macro_keeps_its_occurrences() =>
        Gen.Select(
                OneOf(
                    "@yearly",
                    "@annually",
                    "@monthly",
                    "@weekly",
                    "@daily",
                    "@midnight",
                    "@hourly"
                ),
                Start
            )
            .Seeded()
            .Sample(
                (text, start) =>
                    Assert.Equal(
                        OfQuartz(text, start),
                        OfStored(Translate(text, CronDialect.Quartz)!, start)
                    )
            );

    [Fact]
    public void An_expression_without_a_dialect_has_the_occurrences_of_each_dialect_that_accepts_it() =>
        Gen.Select(SixFields, Start)
            .Seeded()
            .Sample(
                (text, start) =>
                {
                    if (Translate(text, CronDialect.Unspecified) is not { } stored)
                    {
                        return;
                    }

                    Assert.Equal(OfHangfire(text, start), OfStored(stored, start));
                    if (Translate(text, CronDialect.Quartz) is not null)
                    {
                        Assert.Equal(OfQuartz(text, start), OfStored(stored, start));
                    }
                },
                iter: Samples
            );

    [Fact]
    public void A_crontab_line_runs_on_its_days_of_month_and_on_its_days_of_week() =>
        Gen.Select(Gen.Int[1, 31].Array[1, 3], Gen.Int[1, 12], Gen.Int[0, 7].Array[1, 3], Start)
            .Seeded()
            .Sample(
                (days, month, weekdays, start) =>
                {
                    var text = $"0 9 {string.Join(',', days)} {month} {string.Join(',', weekdays)}";
                    var expected = Enumerable
                        .Range(0, 2_000)
                        .Select(offset => start.Date.AddDays(offset).AddHours(9))
                        .Where(time => time > start && time.Month == month)
                        .Where(time =>
                            days.Contains(time.Day)
                            || weekdays.Any(one => one % 7 == (int)time.DayOfWeek)
                        );

                    var found = FunctionTimer
                        .ByCron(text, CronDialect.Crontab)
                        .GetOccurrences(start, Occurrences);

                    Assert.Equal(
                        expected.Take(Occurrences),
                        found.Select(time => time.UtcDateTime)
                    );
                },
                iter: Samples / 10
            );

    [Fact]
    public void A_Hangfire_expression_keeps_its_occurrences()
    {
        var macros = OneOf(
            "@every_second",
            "@every_minute",
            "@hourly",
            "@daily",
            "@midnight",
            "@weekly",
            "@monthly",
            "@yearly",
            "@annually",
            Hangfire.Cron.Never(),
            Hangfire.Cron.Weekly(),
            Hangfire.Cron.Yearly()
        );
        var fiveFields = SixFields.Select(text => text.Split(' ', 2)[1]);
        Gen.Select(Gen.OneOf(SixFields, fiveFields, macros), Start)
            .Seeded()
            .Sample(
                (text, start) =>
                {
                    var stored = Translate(text, CronDialect.Hangfire);
                    Assert.Equal(
                        OfHangfire(text, start),
                        stored is null ? null : OfStored(stored, start)
                    );
                },
                iter: Samples
            );
    }

    private static Gen<string> OneOf(params string[] texts) =>
        Gen.Int[0, texts.Length - 1].Select(index => texts[index]);

    private static Gen<string> Join(params Gen<string>[] fields) =>
        fields.Aggregate(
            (left, right) => left.Select(right, (first, second) => $"{first} {second}")
        );

    private static Gen<string> Field(int min, int max, string[]? names = null)
    {
        var value = Gen.Int[min, max].Select(number => names?[number - min] ?? $"{number}");
        var range = value.Select(value, (first, last) => $"{first}-{last}");
        var step = Gen.Int[1, max].Select(number => $"/{number}");
        var term = Gen.Frequency(
            (4, value),
            (2, range),
            (1, Gen.OneOf(value, range).Select(step, string.Concat))
        );
        return Gen.Frequency(
            (2, Gen.Const("*")),
            (1, OneOf("*", "").Select(step, string.Concat)),
            (4, term.Array[1, 3].Select(terms => string.Join(',', terms)))
        );
    }

    private static string? Translate(string text, CronDialect dialect)
    {
        try
        {
            return FunctionTimer.ByCron(text, dialect).Cron;
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    private static List<DateTime> Follow(DateTime start, Func<DateTime, DateTime?> next)
    {
        List<DateTime> found = [];
        for (
            var time = next(start);
            time is { Year: < 2099 } one && found.Count < Occurrences;
            time = next(one)
        )
        {
            found.Add(one);
        }

        return found;
    }

    private static List<DateTime> OfStored(string text, DateTime start)
    {
        var format =
            text.Split(' ').Length == 6
                ? Cronos.CronFormat.IncludeSeconds
                : Cronos.CronFormat.Standard;
        var cron = Cronos.CronExpression.Parse(text, format);
        return Follow(start, time => cron.GetNextOccurrence(time));
    }

    private static List<DateTime> OfQuartz(string text, DateTime start)
    {
        var cron = new Quartz.CronExpression(text, TimeZoneInfo.Utc);
        return Follow(start, time => cron.GetNextValidTimeAfter(time)?.UtcDateTime);
    }

    // Hangfire contains its own copy of Cronos, which has no public entry.
    private static List<DateTime>? OfHangfire(string text, DateTime start)
    {
        var parse = typeof(Hangfire.RecurringJob)
            .Assembly.GetType("Hangfire.RecurringJobEntity")!
            .GetMethod(
                "ParseCronExpression",
                BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic
            )!;
        try
        {
            var cron = parse.Invoke(null, [text])!;
            var next = cron.GetType()
                .GetMethod("GetNextOccurrence", [typeof(DateTime), typeof(bool)])!;
            return Follow(start, time => (DateTime?)next.Invoke(cron, [time, false]));
        }
        catch (TargetInvocationException)
        {
            return null;
        }
    }
}
