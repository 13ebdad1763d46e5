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
    /// Completes the result, because the store has applied the commit and announced its events.
    /// </summary>
    public void Applied(CommitResult result) => _result.TrySetResult(result);

    /// <summary>
    /// Returns the result when the store has applied the commit, or when the commit has ended.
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
            // If the function already has a result, its next commit fails as well.
            _result.TrySetException(failure);
        }
    }
}
