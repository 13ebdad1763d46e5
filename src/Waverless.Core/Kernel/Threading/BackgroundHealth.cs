using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Waverless.Concurrency;

/// <summary>
/// Tracks the background work of a node that fails repeatedly. Each loop reports the outcome of its
/// attempts. Health checks, alerts and metrics read the result. Thread-safe.
/// </summary>
/// <param name="time">Clock that measures how long work has been failing.</param>
/// <param name="logger">Receives unexpected exceptions.</param>
internal sealed partial class BackgroundHealth(TimeProvider time, ILogger logger)
{
    /// <summary>Number of consecutive failures from which work counts as failing.</summary>
    public const int FailuresMin = 3;

    /// <summary>
    /// Time that the failures must span. Work often fails for a moment while a partition moves.
    /// </summary>
    public static readonly TimeSpan ReportDelay = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Time after the last failure at which work is forgotten. All loops retry sooner, so the work is
    /// no longer needed.
    /// </summary>
    public static readonly TimeSpan ExpiryDelay = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<(WorkKind Kind, object Subject), Streak> _streaks = [];
    private volatile bool _hasStreaks;

    /// <summary>Creates an instance for a component that is used without a node.</summary>
    public BackgroundHealth()
        : this(TimeProvider.System, NullLogger.Instance) { }

    /// <summary>Raised for each failed attempt.</summary>
    public event Action<WorkKind>? AttemptFailed;

    /// <summary>The work that is failing now. Urgent work comes first.</summary>
    public IReadOnlyList<FailingWork> Failing
    {
        get
        {
            lock (_gate)
            {
                RemoveExpired();
                return
                [
                    .. _streaks
                        .Where(entry => IsFailing(entry.Key.Kind, entry.Value))
                        .Select(entry => new FailingWork(
                            entry.Key.Kind,
                            entry.Key.Subject,
                            entry.Value.Failures,
                            entry.Value.Reason
                        ))
                        .OrderByDescending(work => work.Kind.IsUrgent)
                        .ThenBy(work => work.Text, StringComparer.Ordinal),
                ];
            }
        }
    }

    /// <summary>Returns whether work has a failure that is neither cleared nor expired.</summary>
    public bool HasFailed(WorkKind kind, object subject)
    {
        lock (_gate)
        {
            return _streaks.TryGetValue((kind, subject), out var streak) && !HasExpired(streak);
        }
    }

    /// <summary>Reports a failed attempt of work that will be retried.</summary>
    /// <param name="kind">Kind of the work.</param>
    /// <param name="subject">Partition, app or other subject of the work. Compared by value.</param>
    /// <param name="reason">Why the attempt failed.</param>
    public void Fail(WorkKind kind, object subject, string reason) =>
        Add(kind, subject, reason, isFinal: false);

    /// <summary>
    /// Reports work that has failed and will not be retried. The work counts as failing at once, and
    /// does not expire.
    /// </summary>
    public void GiveUp(WorkKind kind, object subject, string reason) =>
        Add(kind, subject, reason, isFinal: true);

    /// <summary>
    /// Reports that work has succeeded or is no longer needed. Neither locks nor allocates while no
    /// work has failed.
    /// </summary>
    public void Clear<TSubject>(WorkKind kind, TSubject subject)
        where TSubject : notnull
    {
        if (_hasStreaks)
        {
            lock (_gate)
            {
                _streaks.Remove((kind, subject));
                _hasStreaks = _streaks.Count > 0;
            }
        }
    }

    /// <summary>Calls <see cref="Fail"/>, or <see cref="Clear"/> if the reason is null.</summary>
    public void Report<TSubject>(WorkKind kind, TSubject subject, string? reason)
        where TSubject : notnull
    {
        if (reason is null)
        {
            Clear(kind, subject);
        }
        else
        {
            Fail(kind, subject, reason);
        }
    }

    /// <summary>Logs and reports an exception that has ended a background task.</summary>
    /// <param name="purpose">Purpose of the task, such as "locks".</param>
    /// <param name="failure">The exception.</param>
    public void Crash(string purpose, Exception failure)
    {
        LogCrash(logger, purpose, failure);
        Fail(WorkKind.Unexpected, purpose, failure.Message);
    }

    /// <summary>
    /// Logs an exception that has ended a background task of a stopping node, which closes its store and
    /// its connections. The work is repeated after the next start.
    /// </summary>
    [LoggerMessage(1119, LogLevel.Debug, "A background task was interrupted by the node's stop.")]
    public partial void Interrupt(Exception failure);

    /// <summary>Calls <see cref="Crash"/> if a task that no code awaits fails.</summary>
    public void Observe(Task task, string purpose)
    {
        if (!task.IsCompletedSuccessfully)
        {
            WatchTask(task, purpose);
        }
    }

    /// <summary>Logs an exception that has ended a background task.</summary>
    [LoggerMessage(1103, LogLevel.Error, "A background task for {Purpose} failed.")]
    public static partial void LogCrash(ILogger logger, string purpose, Exception failure);

    private void WatchTask(Task task, string purpose) =>
        task.OnFailure(failure => Crash(purpose, failure));

    private void Add(WorkKind kind, object subject, string reason, bool isFinal)
    {
        lock (_gate)
        {
            var now = time.GetTimestamp();
            if (_streaks.TryGetValue((kind, subject), out var known) && !HasExpired(known))
            {
                _streaks[(kind, subject)] = new(
                    known.First,
                    now,
                    known.Failures + 1,
                    reason,
                    isFinal
                );
            }
            else
            {
                RemoveExpired();
                _streaks[(kind, subject)] = new(now, now, 1, reason, isFinal);
            }

            _hasStreaks = true;
        }

        AttemptFailed?.Invoke(kind);
    }

    private bool IsFailing(WorkKind kind, Streak streak) =>
        kind.IsUrgent
        || streak.IsFinal
        || (
            streak.Failures >= FailuresMin
            && time.GetElapsedTime(streak.First, streak.Last) >= ReportDelay
        );

    private bool HasExpired(Streak streak) =>
        !streak.IsFinal && time.GetElapsedTime(streak.Last) > ExpiryDelay;

    private void RemoveExpired()
    {
        foreach (var (key, streak) in _streaks)
        {
            if (HasExpired(streak))
            {
                _streaks.Remove(key);
            }
        }

        _hasStreaks = _streaks.Count > 0;
    }

    /// <summary>Consecutive failures, with the timestamps of the first and the last.</summary>
    private readonly record struct Streak(
        long First,
        long Last,
        long Failures,
        string Reason,
        bool IsFinal
    );
}

/// <summary>Background work that is failing.</summary>
/// <param name="Kind">Kind of the work.</param>
/// <param name="Subject">Partition, app or other subject of the work.</param>
/// <param name="Failures">Number of consecutive failures.</param>
/// <param name="Reason">Why the last attempt failed.</param>
internal sealed record FailingWork(WorkKind Kind, object Subject, long Failures, string Reason)
{
    /// <summary>A sentence that names the work and the reason.</summary>
    public string Text => $"{Kind.Title} {Subject} failed: {Reason.TrimEnd('.')}.";

    /// <summary>Returns the sentences of the first entries, and the number of the others.</summary>
    public static string Describe(IReadOnlyList<FailingWork> failing, int namedMax) =>
        string.Join(" ", failing.Take(namedMax).Select(work => work.Text))
        + (failing.Count > namedMax ? $" And {failing.Count - namedMax} more." : "");
}
