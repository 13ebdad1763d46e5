namespace Waverless.Schedules;

/// <summary>The scheduler for which a cron expression was written.</summary>
public enum CronDialect
{
    /// <summary>
    /// Like <see cref="Waverless"/>, but the node logs a warning if Quartz reads the expression differently.
    /// </summary>
    Unspecified = 0,

    /// <summary>Five fields, or six with the seconds first. Sunday is 0 or 7.</summary>
    Waverless = 1,

    /// <summary>
    /// Like <see cref="Waverless"/>, with macros such as <c>@daily</c>. An expression that never matches,
    /// such as that of <c>Cron.Never()</c>, is a timer that never fires.
    /// </summary>
    Hangfire = 2,

    /// <summary>Six fields with the seconds first, and optionally the year <c>*</c>. Sunday is 1.</summary>
    Quartz = 3,
}
