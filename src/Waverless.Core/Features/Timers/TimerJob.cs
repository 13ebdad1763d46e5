namespace Waverless.Jobs.Methods;

/// <summary>A job that a timer has enqueued.</summary>
/// <param name="Id">Id of the job, for <see cref="IJobs"/>. The id outlasts the job's status.</param>
/// <param name="EnqueuedAt">Time at which the timer fired.</param>
public sealed record TimerJob(string Id, DateTimeOffset EnqueuedAt);
