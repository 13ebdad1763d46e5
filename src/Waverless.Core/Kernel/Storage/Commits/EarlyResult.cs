namespace Waverless.Kv;

/// <summary>
/// Provides the result of a commit before the commit is durable. Requires an engine that implements
/// <see cref="IEarlyEvents"/>.
/// </summary>
/// <remarks>
/// A function may use an early result only if its sole side effects are commits to the same
/// partition. This is safe because, if the commit is lost, the function's later commits fail too.
/// </remarks>
internal sealed class EarlyResult
{
    private readonly TaskCompletionSource<CommitResult> _result = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    /// <summary>
    /// Sets the result before the commit is durable. Called after the store has applied the commit and
    /// announced the events that the commit creates.
    /// </summary>
    public void SetApplied(CommitResult result) => _result.TrySetResult(result);

    /// <summary>
    /// Returns the commit's result as soon as the store has applied the commit. If the store reports
    /// no early result, waits until the commit is durable or has failed.
    /// </summary>
    /// <param name="committing">Task that completes when the commit is durable or has failed.</param>
    public ValueTask<CommitResult> WaitAsync(ValueTask<CommitResult> committing)
    {
        if (committing.IsCompletedSuccessfully)
        {
            return committing;
        }

        _ = ObserveAsync(committing);
        return new ValueTask<CommitResult>(_result.Task);
    }

    private async Task ObserveAsync(ValueTask<CommitResult> committing)
    {
        try
        {
            _result.TrySetResult(await committing);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // TrySetException has no effect if the function already received an early result. In that
            // case, the function's next commit fails instead.
            _result.TrySetException(failure);
        }
    }
}
