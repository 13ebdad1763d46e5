namespace Waverless.Concurrency;

/// <summary>The outcome of one round of a <see cref="BackgroundLoop"/>.</summary>
internal readonly record struct Round
{
    /// <summary>The loop ends.</summary>
    public static Round Done => new() { IsLast = true };

    /// <summary>The round has succeeded, and the next starts at once.</summary>
    public static Round Again => After(TimeSpan.Zero);

    /// <summary>The round has succeeded, and the next starts after the loop's first delay.</summary>
    public static Round Later => default;

    /// <summary>The round is repeated like a failed one, but the health stays as it is.</summary>
    public static Round Retry => new() { IsRetry = true };

    public bool IsLast { get; private init; }

    public bool IsRetry { get; private init; }

    /// <summary>Reason to report to the health. Null if there is none.</summary>
    public string? Failure { get; private init; }

    /// <summary>Time until the next round. Null for the loop's own delay.</summary>
    public TimeSpan? Delay { get; init; }

    /// <summary>The round has succeeded, and the next starts after a delay.</summary>
    public static Round After(TimeSpan delay) => new() { Delay = delay };

    /// <summary>The round has failed. The loop reports the reason, and backs off.</summary>
    public static Round Failed(string reason) => Retry with { Failure = reason };
}
