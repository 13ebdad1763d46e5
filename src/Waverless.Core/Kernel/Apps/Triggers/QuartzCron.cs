using System.Globalization;

namespace Waverless.Apps;

/// <summary>Translates the cron expressions of Quartz. The caller parses the result.</summary>
internal static class QuartzCron
{
    private const int DayOfMonth = 3;
    private const int Month = 4;
    private const int DayOfWeek = 5;
    private const int Year = 6;

    private static readonly string[] Days = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"];

    public static Translation Translate(string[] original)
    {
        if (original.Length is not (Year or Year + 1))
        {
            return new(
                null,
                $"It has {original.Length} fields; expected 6 or 7, with the seconds first."
            );
        }

        var fields = Array.ConvertAll(original[..Year], Normalize);
        if (NameDays(fields[DayOfWeek]) is not { } days)
        {
            return new(
                null,
                $"The day of week '{original[DayOfWeek]}' is not valid; expected 1 to 7, or SUN to SAT."
            );
        }

        if (original is [_, _, _, _, _, _, not "*"])
        {
            return Inexact(
                "Only '*' is supported as the year. For one date, use FunctionTimer.Once."
            );
        }

        if (FindInexact(fields) is { } reason)
        {
            return Inexact(reason);
        }

        fields[DayOfWeek] = days;
        return new(string.Join(' ', fields), null);
    }

    private static Translation Inexact(string reason) => new(null, reason) { IsInexact = true };

    private static string Normalize(string field) =>
        field switch
        {
            "?" => "*",
            ['/', ..] => $"*{field}",
            _ => field.ToUpperInvariant(),
        };

    private static string? FindInexact(string[] fields)
    {
        if (fields[DayOfMonth] != "*" && fields[DayOfWeek] != "*")
        {
            return "It has both a day of month and a day of week. Write '?' for one, or use two timers.";
        }

        if (fields[DayOfMonth] is "29W" or "30W" or "31W")
        {
            return $"Some months lack the day of '{fields[DayOfMonth]}'. For the last weekday, write 'LW'.";
        }

        // Quartz ignores such a step, or reads it differently in its versions.
        var terms = fields[Month].Split(',').Concat(fields[DayOfWeek].Split(','));
        return
            terms.FirstOrDefault(one => one.Contains('/') && one.Any(char.IsAsciiLetter))
                is { } term
            ? $"'{term}' has a name and a step. List the values instead."
            : null;
    }

    /// <summary>Writes the days as names, which all dialects share. Null if the field is invalid.</summary>
    private static string? NameDays(string field)
    {
        if (field == "*")
        {
            return field;
        }

        if (field == "L")
        {
            return Days[^1];
        }

        var suffix = field.EndsWith('L') ? field.Length - 1 : field.IndexOf('#');
        if (suffix >= 0)
        {
            return IndexOf(field[..suffix]) is { } day ? Days[day] + field[suffix..] : null;
        }

        var days = new SortedSet<int>();
        return field.Split(',').All(term => TryAdd(term, days))
            ? string.Join(',', days.Select(day => Days[day]))
            : null;
    }

    private static bool TryAdd(string term, SortedSet<int> days)
    {
        var parts = term.Split('/', 2);
        var ends = (parts[0] == "*" ? "1-7" : parts[0]).Split('-', 2);
        var hasStep = parts.Length == 2;
        var end = hasStep && ends.Length == 1 ? "7" : ends[^1];
        if (
            IndexOf(ends[0]) is not { } first
            || IndexOf(end) is not { } last
            || (hasStep ? NumberOf(parts[1]) : 1) is not { } step
        )
        {
            return false;
        }

        var length = (last - first + Days.Length) % Days.Length;
        for (var offset = 0; offset <= length; offset += step)
        {
            days.Add((first + offset) % Days.Length);
        }

        return true;
    }

    private static int? IndexOf(string day) =>
        Days.Contains(day) ? Array.IndexOf(Days, day) : NumberOf(day) - 1;

    private static int? NumberOf(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && number is >= 1 and <= 7
            ? number
            : null;

    /// <param name="Expression">The expression in the stored dialect. Null if there is none.</param>
    /// <param name="Error">Why there is no expression.</param>
    internal sealed record Translation(string? Expression, string? Error)
    {
        /// <summary>Whether Quartz accepts the expression, but no timer has the same occurrences.</summary>
        public bool IsInexact { get; init; }
    }
}
