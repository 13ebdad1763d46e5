namespace Waverless.Kv;

/// <summary>
/// Thrown when a write is refused or fails. If a condition was not met, such as that of a unique index,
/// an HTTP request gets status 409.
/// </summary>
/// <param name="result">Result of the failed commit.</param>
public sealed class KvWriteException(CommitResult result)
    : Exception(result.Reason ?? $"The write failed with status {result.Status}.")
{
    /// <summary>Result of the failed commit.</summary>
    public CommitResult Result { get; } = result;
}
