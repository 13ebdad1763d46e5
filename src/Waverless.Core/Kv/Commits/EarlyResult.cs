namespace Waverless.Kv;

/// <summary>
/// Returns the result of a commit before the commit is durable, if the engine supports it
/// (<see cref="IEarlyEvents"/>). Only a function whose effects are all part of later commits to the same
/// partition may use such a result, because those commits fail if this commit is lost.
/// </summary>
internal sealed class EarlyResult
{
    private readonly TaskCompletionSource<CommitResult> _result = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    /// <summary>
    /// Sets the early result. Called when the store has applied the commit and announced its events.
    /// </summary>
    public void Applied(CommitResult result) => _result.TrySetResult(result);

    /// <summary>
    /// Returns the result as soon as the store has applied the commit, or at the latest when the commit is
    /// durable or has failed.
    /// </summary>
    /// <param name="committing">The commit, which ends when it is durable or has failed.</param>
    public ValueTask<CommitResult> OrEndOf(ValueTask<CommitResult> committing)
    {
        if (committing.IsCompletedSuccessfully)
        {
            return committing;
        }

        _ = FollowAsync(committing);
        return new ValueTask<CommitResult>(_result.Task);
    }

    private async Task FollowAsync(ValueTask<CommitResult> committing)
    {
        try
        {
            _result.TrySetResult(await committing);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // Has no effect if the function already received an early result. In that case, the function's
            // next commit fails.
            _result.TrySetException(failure);
        }
    }
}
