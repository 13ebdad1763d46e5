namespace Waverless.Hosting.Buckets;

/// <summary>An error that the service of a bucket has returned.</summary>
/// <param name="Status">The HTTP status.</param>
/// <param name="Code">The service's name for the error. Null if the answer has none.</param>
internal sealed record BucketAnswer(int Status, string? Code)
{
    /// <summary>Whether a later request can succeed. Default: decided by the status.</summary>
    public bool IsTransient { get; init; } = Status is 408 or 429 or 500 or 502 or 503 or 504;

    /// <summary>The fix for an error that is not transient. Null if none is known.</summary>
    public string? Fix { get; init; }

    public string Describe()
    {
        var fix = IsTransient
            ? "Try again later."
            : Fix ?? "Check the client's endpoint, and look up this error in the service's manual.";
        return $"The service answered {$"{Status} {Code}".TrimEnd()}. {fix}";
    }
}
