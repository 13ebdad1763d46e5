using Waverless.Schedules;

namespace Waverless.Apps.Reading;

/// <summary>
/// Reads <c>timer: 30s</c>, <c>timer: "0 3 * * *"</c> and
/// <c>timer: {cron: "0 3 * * *", zone: Europe/Berlin, misfire: skip, overlap: true}</c>.
/// </summary>
internal static class TimerReader
{
    public static FunctionTimer? Read(ManifestContext context, YamlEntry? entry)
    {
        if (entry?.Value is not YamlMapping)
        {
            return Parse(context, entry, CronSyntax.Utc);
        }

        var (errors, scalars) = (context.Errors, context.Scalars);
        var fields = Fields.Of(entry.Value, ManifestKeys.Timer, "'timer'", errors);
        var zone = scalars.Text(fields["zone"], CronSyntax.ExpectedZone) ?? CronSyntax.Utc;

        // In a stored app, the timer waits until the node can read its zone.
        if (!errors.IsStored && !CronSyntax.TryFindZone(zone, out _, out var reason))
        {
            // The error text usually has the form "problem; expected value". The second part is
            // missing if the machine has no time zone data.
            var parts = reason.TrimEnd('.').Split("; expected ");
            errors.Add(fields["zone"]!.Value, parts[0], parts.ElementAtOrDefault(1));
            zone = CronSyntax.Utc;
        }

        if (fields["every"] is null == fields["cron"] is null)
        {
            errors.Add(
                entry.Value,
                "'timer' must have either 'every' or 'cron'",
                "exactly one of them"
            );
            return null;
        }

        if (fields["zone"] is { } unused && fields["cron"] is null)
        {
            errors.Add(unused.Key, "'zone' has no effect on an interval", "'cron', or no 'zone'");
        }

        var dialect = scalars.Word(fields["dialect"], "waverless", "hangfire", "quartz", "crontab");
        if (fields["dialect"] is { } named && fields["cron"] is null)
        {
            errors.Add(
                named.Key,
                "'dialect' has no effect on an interval",
                "'cron', or no 'dialect'"
            );
        }

        var misfire = scalars.Word(fields["misfire"], "last", "skip", "all") ?? 0;
        var overlap = scalars.Word(fields["overlap"], "false", "true") == 1;
        var timer =
            dialect is { } index && fields["cron"] is { } cron
                ? Translate(context, cron, CronDialect.Waverless + index, zone)
                : Parse(context, fields["cron"] ?? fields["every"], zone);
        if (timer is not null && timer.Cron is null == fields["cron"] is not null)
        {
            var expected = fields["cron"] is null ? DurationSyntax.Expected : "a cron expression";
            errors.Add(entry.Value, "'timer' has the wrong kind of schedule", expected);
        }

        return timer is null
            ? null
            : timer with
            {
                Misfire = (MisfirePolicy)misfire,
                MayOverlap = overlap,
            };
    }

    private static FunctionTimer? Translate(
        ManifestContext context,
        YamlEntry entry,
        CronDialect dialect,
        string zone
    )
    {
        const string Expected = "a cron expression of the dialect";
        if (context.Scalars.Text(entry, Expected) is not { } text)
        {
            return null;
        }

        if (FunctionTimer.TryByCron(text, dialect, zone, out var timer, out var reason))
        {
            return timer;
        }

        context.Errors.Add(entry.Value, reason.TrimEnd('.'), Expected);
        return null;
    }

    private static FunctionTimer? Parse(ManifestContext context, YamlEntry? entry, string zone)
    {
        if (context.Scalars.Text(entry, TimerSyntax.Expected) is not { } text)
        {
            return null;
        }

        if (TimerSyntax.Parse(text, zone) is { } timer)
        {
            return timer;
        }

        var problem = $"'{entry!.Name}' is {entry.Value.Kind}";
        if (TimerSyntax.FindCronError(text) is { } reason)
        {
            // A stored app keeps its schedule, also if a new upload would need a dialect.
            if (context.Errors.IsStored)
            {
                return FunctionTimer.ByUncheckedCron(text, zone);
            }

            problem += $". {reason.TrimEnd('.')}";
        }

        context.Errors.Add(entry.Value, problem, TimerSyntax.Expected);
        return null;
    }
}
