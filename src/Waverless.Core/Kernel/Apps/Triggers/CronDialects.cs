using System.Diagnostics.CodeAnalysis;
using Cronos;
using Waverless.Schedules;

namespace Waverless.Apps;

/// <summary>Translates declared cron expressions, so that stored timers have one dialect.</summary>
internal static class CronDialects
{
    /// <summary>The stored form of each expression that never matches.</summary>
    public const string Never = "0 0 31 2 *";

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
            return CronSyntax.TryParse(expression, out _, out reason);
        }

        stored = ExpandMacro(expression);
        if (!CronSyntax.TryRead(stored, out var cron, out reason))
        {
            return false;
        }

        stored = CronSyntax.IsEmpty(cron) ? Never : stored;
        return true;
    }

    /// <summary>Returns whether Quartz accepts a valid expression too, but has other occurrences.</summary>
    public static bool IsAmbiguous(string expression)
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
        (stored, reason) = QuartzCron.Translate(CronSyntax.Fields(expression));
        if (stored is not null && CronSyntax.TryParse(stored, out _, out reason))
        {
            return true;
        }

        reason = $"The Quartz expression '{expression}' cannot be used. {reason}";
        return false;
    }
}
