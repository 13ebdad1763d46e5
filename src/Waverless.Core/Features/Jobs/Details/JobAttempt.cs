namespace Waverless.Jobs;

/// <summary>One run of a job, as its status keeps it.</summary>
/// <param name="Number">Starts at 1, also after a replay. Only a failure raises it.</param>
/// <param name="StartedAt">Start of the run.</param>
internal sealed record JobAttempt(int Number, DateTimeOffset StartedAt)
{
    public AttemptOutcome Outcome { get; init; }

    /// <summary>Null if the attempt is running or was interrupted.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>Id of the node that ran the attempt. 0 if it is unknown.</summary>
    public uint Node { get; init; }

    /// <summary>Id of the run in the history, which need not have stored it. Null if unknown.</summary>
    public string? Invocation { get; init; }

    /// <summary>Null if the attempt has not failed, or if its function has no full history.</summary>
    public string? Error { get; init; }
}

/// <summary>How an attempt has ended. The values are part of the disk format.</summary>
internal enum AttemptOutcome
{
    Running = 0,
    Succeeded = 1,
    Failed = 2,
    Cancelled = 3,

    /// <summary>The job runs again later, and the run has not used an attempt.</summary>
    Deferred = 4,

    /// <summary>The run has no outcome, for example because its node has stopped.</summary>
    Interrupted = 5,
}
