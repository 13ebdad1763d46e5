using System.Diagnostics.CodeAnalysis;
using Cronos;
using Waverless.Schedules;

namespace Waverless.Apps;

/// <summary>Translates declared cron expressions, so that stored timers have one dialect.</summary>
internal static class CronDialects
{
    /// <summary>The stored form of each expression that never matches.</summary>
    public const string Never = "0 0 31 2 *";

    private static readonly string[] QuartzMacros =
    [
        "@yearly",
        "@annually",
        "@monthly",
        "@weekly",
        "@daily",
        "@midnight",
        "@hourly",
    ];

    /// <summary>Splits a text such as <c>quartz: 0 0 12 ? * 2</c>. The dialect is optional.</summary>
    public static (CronDialect Dialect, string Expression) Split(string text)
    {
        var parts = text.Split(':', 2);
        var dialect = parts[0].Trim().ToUpperInvariant() switch
        {
            "WAVERLESS" => CronDialect.Waverless,
            "HANGFIRE" => CronDialect.Hangfire,
            "QUARTZ" => CronDialect.Quartz,
            _ => CronDialect.Unspecified,
        };
        return dialect == CronDialect.Unspecified || parts.Length == 1
            ? (CronDialect.Unspecified, text)
            : (dialect, parts[1].Trim());
    }

    public static bool TryTranslate(
        string expression,
        CronDialect dialect,
        [NotNullWhen(true)] out string? stored,
        [NotNullWhen(false)] out string? reason
    )
    {
        stored = expression;
        if (dialect == CronDialect.Quartz)
        {
            return TryTranslateQuartz(expression, out stored, out reason);
        }

        if (dialect != CronDialect.Hangfire)
        {
            if (
                CronSyntax.TryParse(expression, out _, out reason)
                && dialect == CronDialect.Unspecified
            )
            {
                reason = FindAmbiguity(expression);
            }

            return reason is null;
        }

        stored = ExpandMacro(expression);
        if (!CronSyntax.TryRead(stored, out var cron, out reason))
        {
            return false;
        }

        stored = CronSyntax.IsEmpty(cron) ? Never : stored;
        return true;
    }

    /// <summary>Returns why a valid expression needs a dialect. Null if all dialects agree.</summary>
    public static string? FindAmbiguity(string expression)
    {
        if (CronSyntax.Fields(expression) is [.., not ("*" or "?"), _, not ("*" or "?")])
        {
            return $"The cron expression '{expression}' needs a dialect, because it has a day of month and "
                + "a day of week. Waverless and Hangfire run it when both match, and crontab when either "
                + $"matches. For both, write 'waverless: {expression}'. For either, use two timers.";
        }

        return DiffersInQuartz(expression)
            ? $"The cron expression '{expression}' needs a dialect, because it has other occurrences in "
                + $"Quartz, where Sunday is 1, for example. Write 'waverless: {expression}' or "
                + $"'quartz: {expression}', or name its CronDialect."
            : null;
    }

    /// <summary>Returns whether Quartz accepts a valid expression too, but has other occurrences.</summary>
    private static bool DiffersInQuartz(string expression)
    {
        var quartz = QuartzCron.Translate(CronSyntax.Fields(expression));
        return quartz.IsInexact
            || (
                quartz.Expression is { } translated
                && CronSyntax.TryRead(translated, out var theirs, out _)
                && CronSyntax.TryRead(expression, out var ours, out _)
                && !ours.Equals(theirs)
            );
    }

    private static string ExpandMacro(string expression) =>
        CronSyntax.Fields(expression) is [['@', ..] macro]
        && CronExpression.TryParse(macro, out var cron)
            ? cron.ToString()
            : expression;

    private static bool TryTranslateQuartz(
        string expression,
        [NotNullWhen(true)] out string? stored,
        [NotNullWhen(false)] out string? reason
    )
    {
        if (QuartzMacros.Contains(expression.Trim(), StringComparer.OrdinalIgnoreCase))
        {
            stored = ExpandMacro(expression);
            reason = null;
            return true;
        }

        (stored, reason) = QuartzCron.Translate(CronSyntax.Fields(expression));
        if (stored is not null && CronSyntax.TryParse(stored, out _, out reason))
        {
            return true;
        }

        reason = $"The Quartz expression '{expression}' cannot be used. {reason}";
        return false;
    }
}
