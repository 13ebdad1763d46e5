namespace Waverless.Apps;

/// <summary>
/// Sets the number of attempts for a failed event and the delays between them. Null values are
/// inherited: a function's rule inherits from the app's rule, and the app's rule from the node's rule.
/// </summary>
public sealed record RetryRule
{
    /// <summary>Largest allowed value of <see cref="Attempts"/>.</summary>
    public const int AttemptsMost = 100;

    /// <summary>Shortest allowed delay: 1 ms.</summary>
    public static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(1);

    /// <summary>Longest allowed delay: 24 hours.</summary>
    public static readonly TimeSpan PauseMax = TimeSpan.FromHours(24);

    /// <summary>A rule that inherits all values.</summary>
    public static RetryRule Inherited { get; } = new();

    /// <summary>A rule without retries.</summary>
    public static RetryRule Never { get; } = new() { Attempts = 1 };

    /// <summary>Maximum number of attempts including the first one, from 1 to 100.</summary>
    public int? Attempts { get; init; }

    /// <summary>
    /// Maximum delay before the second attempt. The maximum doubles with each further attempt.
    /// </summary>
    public TimeSpan? First { get; init; }

    /// <summary>Maximum delay before any attempt.</summary>
    public TimeSpan? Longest { get; init; }

    /// <summary>Determines how much of the delay is random.</summary>
    public RetryJitter? Jitter { get; init; }

    /// <summary>Returns this rule, with missing values taken from another rule.</summary>
    internal RetryRule WithDefaults(RetryRule wider) =>
        new()
        {
            Attempts = Attempts ?? wider.Attempts,
            First = First ?? wider.First,
            Longest = Longest ?? wider.Longest,
            Jitter = Jitter ?? wider.Jitter,
        };
}
