namespace Waverless.Apps.Reading;

/// <summary>Parses intervals such as <c>30s</c> and cron expressions.</summary>
internal static class TimerSyntax
{
    public const string Expected =
        "an interval of at least 100ms, or a cron expression of 5 or 6 fields";

    /// <summary>
    /// A schedule with at least this many words is assumed to be a cron expression when an error is
    /// reported. Shorter schedules, such as <c>every 5m</c>, get no cron error message.
    /// </summary>
    private const int FieldsMeantMin = 4;

    /// <summary>Parses a timer. Returns null if the text is not valid.</summary>
    public static FunctionTimer? Parse(string text, string zone = CronSyntax.Utc)
    {
        if (DurationSyntax.Parse(text) is { } interval)
        {
            return interval >= FunctionTimer.IntervalMin && interval <= FunctionTimer.IntervalMax
                ? FunctionTimer.Every(interval)
                : null;
        }

        return CronSyntax.TryParse(text, out _, out _) ? FunctionTimer.ByCron(text, zone) : null;
    }

    /// <summary>
    /// Returns the error in a cron expression. Null if the expression is valid or the text does not
    /// look like cron.
    /// </summary>
    public static string? Explain(string text) =>
        text.AsSpan().Count(' ') >= FieldsMeantMin - 1
        && !CronSyntax.TryParse(text, out _, out var reason)
            ? reason
            : null;
}
