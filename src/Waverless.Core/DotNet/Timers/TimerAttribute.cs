using Waverless.Apps;
using Waverless.Runtime.Managed;
using Waverless.Schedules;

namespace Waverless.Functions;

/// <summary>Starts the function repeatedly at an interval or at scheduled times.</summary>
/// <param name="schedule">
/// An interval of 100 ms to 366 days, such as <c>30s</c> or <c>5m</c>, or a cron expression with
/// five or six fields, such as <c>0 3 * * *</c>.
/// </param>
[AttributeUsage(AttributeTargets.Method, Inherited = false)]
public sealed class TimerAttribute(string schedule) : Attribute, IFunctionMark
{
    /// <summary>Interval or cron expression.</summary>
    public string Schedule { get; } = schedule;

    /// <summary>Scheduler for which the cron expression was written.</summary>
    /// <value>Default: <see cref="CronDialect.Unspecified"/>.</value>
    public CronDialect Dialect { get; set; }

    /// <summary>IANA name of the cron expression's time zone.</summary>
    /// <value>Default: <c>UTC</c>.</value>
    public string Zone { get; set; } = "UTC";

    /// <summary>Determines what happens to runs that were missed.</summary>
    /// <value>Default: the function runs once for the last missed time.</value>
    public MisfirePolicy Misfire { get; set; }

    /// <summary>Whether a run may start while the previous run is still in progress.</summary>
    /// <value>Default: false. The next run waits until the previous one has ended.</value>
    public bool MayOverlap { get; set; }

    void IFunctionSetting.ApplyTo(SettingTarget target) =>
        target
            .IfUnset(nameof(FunctionBuilder.Timer))
            ?.TimerIn(Dialect, Schedule, Zone, Misfire, MayOverlap);
}
