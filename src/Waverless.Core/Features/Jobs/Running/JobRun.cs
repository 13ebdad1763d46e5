using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Jobs;

/// <summary>One attempt to run a job, or a tenant's workflow or call.</summary>
/// <param name="startedAt">Start time of the attempt.</param>
/// <param name="ends">Cancelled when this node loses the partition of the job or stops.</param>
internal sealed class JobRun(DateTimeOffset startedAt, CancellationToken ends)
    : IEventAttempt,
        IDisposable
{
    private readonly CancellationTokenSource _source =
        CancellationTokenSource.CreateLinkedTokenSource(ends);
    private readonly CancellationToken _ends = ends;
    private volatile bool _isCancelled;

    public DateTimeOffset StartedAt => startedAt;

    /// <summary>
    /// Cancelled when a user cancels the job, or when this node stops or loses the job's partition.
    /// </summary>
    public CancellationToken Token => _source.Token;

    /// <summary>Cancelled when the node must stop waiting for the function.</summary>
    public CancellationToken WaitToken => _ends;

    /// <summary>Whether a user has cancelled the job.</summary>
    public bool IsCancelled => _isCancelled;

    /// <summary>Cancels the job's function. Has no effect if the function has already ended.</summary>
    public void Cancel()
    {
        _isCancelled = true;
        try
        {
            _source.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The function has just ended, so there is nothing to cancel.
        }
    }

    /// <summary>Whether the run was cancelled because its tenant is being erased.</summary>
    public bool IsErased { get; private set; }

    public void Erase()
    {
        IsErased = true;
        Cancel();
    }

    /// <summary>The last progress that the function reported. Null if there is none.</summary>
    public (double Value, string? Text)? Progress { get; set; }

    public HistoryId? Invocation { get; set; }

    /// <summary>The details of the job at the start of the attempt. Null if they are unknown.</summary>
    public JobDetails? Details { get; set; }

    /// <summary>All tags of the job, if the attempt has added some.</summary>
    public WorkTags Tags { get; set; }

    /// <summary>Removes the attempt from the lists in which a cancellation finds it.</summary>
    public required Action<JobRun> Unregister { private get; init; }

    public void End()
    {
        Unregister(this);
        Dispose();
    }

    public void Dispose() => _source.Dispose();
}
