using Waverless.Schedules;

namespace Waverless.Apps.Reading;

/// <summary>Parses intervals such as <c>30s</c> and cron expressions.</summary>
internal static class TimerSyntax
{
    public const string Expected =
        "an interval of at least 100ms, or a cron expression of 5 or 6 fields";

    /// <summary>
    /// Minimum number of words for an invalid schedule to be reported as an invalid cron expression.
    /// </summary>
    private const int CronFieldsMin = 4;

    /// <summary>Parses a timer without checking its zone. Returns null if the text is not valid.</summary>
    public static FunctionTimer? Parse(string text, string zone = CronSyntax.Utc)
    {
        if (DurationSyntax.Parse(text) is { } interval)
        {
            return interval >= FunctionTimer.IntervalMin && interval <= FunctionTimer.IntervalMax
                ? FunctionTimer.Every(interval)
                : null;
        }

        return FunctionTimer.TryByCron(text, CronDialect.Unspecified, zone, out var timer, out _)
            ? timer
            : null;
    }

    /// <summary>
    /// Returns the error in a cron expression. Null if the expression is valid or the text does not
    /// look like cron.
    /// </summary>
    public static string? FindCronError(string text) =>
        (
            text.AsSpan().Count(' ') >= CronFieldsMin - 1
            || CronDialects.Split(text).Expression != text
        )
        && !FunctionTimer.TryByCron(
            text,
            CronDialect.Unspecified,
            CronSyntax.Utc,
            out _,
            out var reason
        )
            ? reason
            : null;
}
