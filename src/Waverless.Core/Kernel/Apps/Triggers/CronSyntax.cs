using System.Diagnostics.CodeAnalysis;
using Cronos;

namespace Waverless.Apps;

/// <summary>Parses the cron expressions and time zones of timers in manifests and code.</summary>
internal static class CronSyntax
{
    public const string Utc = "UTC";

    public const string ExpectedZone = "an IANA time zone such as 'Europe/Berlin'";

    private static readonly char[] Blanks = [' ', '\t'];

    /// <summary>Returns the expression with its fields separated by single spaces.</summary>
    public static string Normalize(string expression) => string.Join(' ', Fields(expression));

    public static string[] Fields(string expression) =>
        expression.Split(Blanks, StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Parses an expression that must have an occurrence.</summary>
    public static bool TryParse(
        string expression,
        [NotNullWhen(true)] out CronExpression? cron,
        [NotNullWhen(false)] out string? reason
    )
    {
        if (!TryRead(expression, out cron, out reason))
        {
            return false;
        }

        if (IsEmpty(cron))
        {
            cron = null;
            reason =
                $"The cron expression '{expression}' never matches. Specify a date that exists. For a timer "
                + "that never fires, name CronDialect.Hangfire, or 'dialect: hangfire' in a manifest.";
            return false;
        }

        return true;
    }

    public static bool IsEmpty(CronExpression cron) =>
        cron.GetNextOccurrence(DateTime.UnixEpoch) is null;

    /// <summary>Like <see cref="TryParse"/>, but accepts an expression that never matches.</summary>
    public static bool TryRead(
        string expression,
        [NotNullWhen(true)] out CronExpression? cron,
        [NotNullWhen(false)] out string? reason
    )
    {
        cron = null;
        var fields = Fields(expression);
        if (fields.Length is not (5 or 6))
        {
            reason =
                $"The cron expression '{expression}' has {fields.Length} fields; expected "
                + "5, or 6 with seconds first.";
            return false;
        }

        var format = fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard;
        try
        {
            cron = CronExpression.Parse(string.Join(' ', fields), format);

            // Some malformed expressions fail only when they are evaluated.
            cron.GetNextOccurrence(DateTime.UnixEpoch);
        }
        catch (Exception bad) when (bad is not OutOfMemoryException)
        {
            // The expression is user input, so every exception from the cron parser is reported as an
            // error in the expression.
            cron = null;
            var cause = fields.Any(HasHash)
                ? "'H' (a value chosen by hash) is not supported; expected a number instead."
                : bad.Message;
            reason = $"The cron expression '{expression}' is invalid: {cause}";
            return false;
        }

        reason = null;
        return true;
    }

    public static bool TryFindZone(
        string name,
        [NotNullWhen(true)] out TimeZoneInfo? zone,
        [NotNullWhen(false)] out string? reason
    )
    {
        // Timers store the IANA name, so no other name may decide whether the zone is found.
        var iana = IanaName(name);
        var id = OperatingSystem.IsWindows() ? IdOnWindows(iana) : iana;
        zone =
            name == Utc ? TimeZoneInfo.Utc
            : Path.IsPathRooted(name) || name.Contains("..", StringComparison.Ordinal) ? null
            : TimeZoneInfo.TryFindSystemTimeZoneById(id, out var direct) ? direct
            : ZoneAliases.Find(iana);
        if (zone is not null)
        {
            reason = null;
            return true;
        }

        var fix = OperatingSystem.IsWindows()
            ? "update Windows"
            : "install or update the package 'tzdata'";
        reason = IsKnownZone(name)
            ? $"The time zone '{name}' cannot be read, because this machine has no time zone data for it; "
                + $"{fix}, or use UTC."
            : $"The time zone '{name}' is not known; expected {ExpectedZone}.";
        return false;
    }

    /// <summary>Replaces the zones that ICU and the converter map to their former offsets.</summary>
    public static string IdOnWindows(string ianaName) =>
        ianaName.ToUpperInvariant() switch
        {
            "AMERICA/SCORESBYSUND" => "Greenland Standard Time",
            "ANTARCTICA/VOSTOK" => "West Asia Standard Time",
            "ANTARCTICA/CASEY" => "Singapore Standard Time",
            _ => ianaName,
        };

    /// <summary>Returns whether a name is an IANA or Windows zone, even if this machine lacks it.</summary>
    public static bool IsKnownZone(string name) =>
        ZoneAliases.CanonicalNameOf(IanaName(name)) is not null;

    /// <summary>
    /// Converts the Windows name of a time zone to its IANA name. Other names are returned
    /// unchanged.
    /// </summary>
    public static string IanaName(string zone) =>
        HasWindowsForm(zone) ? ZoneAliases.IanaNameOf(zone) ?? zone : zone;

    // Every Windows name but UTC has one of these forms, and no IANA name does.
    private static bool HasWindowsForm(string zone) =>
        zone.Contains(' ')
        || (zone.Length > Utc.Length && zone.StartsWith(Utc, StringComparison.OrdinalIgnoreCase));

    private static bool HasHash(string field) =>
        field.StartsWith('H') && (field.Length == 1 || field[1] is '/' or '(');
}
