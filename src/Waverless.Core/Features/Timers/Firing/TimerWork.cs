using Waverless.Concurrency;

namespace Waverless.Timers;

/// <summary>The kinds of background work for timers.</summary>
internal static class TimerWork
{
    public static WorkKind EarlierJobs { get; } =
        new(
            "earlier_jobs",
            "Checking the waiting jobs of",
            "Jobs that a version before 1.2.0 has stored can lose their status."
        );

    public static WorkKind Deadlines { get; } =
        new(
            "deadlines",
            "Processing the timers and expired keys of",
            "Timers are late, and expired keys use space."
        );

    public static WorkKind TimerSetup { get; } =
        new("timer_setup", "Setting up the timers of app", "New and changed timers do not fire.");

    public static WorkKind TimerRead { get; } =
        new(
            "timer_read",
            "Reading the timers of",
            "These timers wait, and miss their occurrences."
        );

    public static WorkKind ClockCorrection { get; } =
        new(
            "clock_correction",
            "Correcting the due times in",
            "Timers and delayed messages are late."
        );

    public static WorkKind TimerSurvey { get; } =
        new(
            "timer_survey",
            "Checking the timers of app",
            "Timers fire although functions have replaced or deleted them."
        );
}
