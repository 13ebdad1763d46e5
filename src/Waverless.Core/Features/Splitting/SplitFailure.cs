namespace Waverless.Splitting;

/// <summary>A part or share of a <see cref="SplitRun"/> whose latest attempt has failed.</summary>
public sealed record SplitFailure
{
    /// <summary>Name of the function that has failed.</summary>
    public required string Function { get; init; }

    /// <summary>Number of the part or share, starting at 0.</summary>
    public required int Part { get; init; }

    /// <summary>Number of attempts that have failed.</summary>
    public required int Attempts { get; init; }

    /// <summary>Error of the latest attempt, without sensitive values. At most 1,024 characters.</summary>
    public required string Error { get; init; }

    /// <summary>Name of the input that contains the part. Null for a share.</summary>
    public string? Source { get; init; }

    /// <summary>Position of the part's first record in that input, in bytes. Null for a share.</summary>
    public long? Offset { get; init; }
}
