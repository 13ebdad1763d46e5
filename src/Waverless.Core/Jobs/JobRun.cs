namespace Waverless.Jobs;

/// <summary>An attempt of a job that runs for an event of this node.</summary>
/// <param name="startedAt">Start of the attempt. Null if the job was cancelled before.</param>
/// <param name="ends">Cancelled when this node loses the partition of the job or stops.</param>
internal sealed class JobRun(DateTimeOffset? startedAt, CancellationToken ends) : IDisposable
{
    private readonly CancellationTokenSource _source =
        CancellationTokenSource.CreateLinkedTokenSource(ends);
    private volatile bool _isCancelled;

    public DateTimeOffset? StartedAt => startedAt;

    /// <summary>Cancelled when a user cancels the job, or when the event must stop.</summary>
    public CancellationToken Token => _source.Token;

    /// <summary>Whether a user has cancelled the job.</summary>
    public bool IsCancelled => _isCancelled;

    /// <summary>Cancels the function. Has no effect if it has ended.</summary>
    public void Cancel()
    {
        _isCancelled = true;
        try
        {
            _source.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The function has just ended.
        }
    }

    /// <summary>The last progress that the function reported. Null if there is none.</summary>
    public (double Value, string? Text)? Progress { get; set; }

    public void Dispose() => _source.Dispose();
}
