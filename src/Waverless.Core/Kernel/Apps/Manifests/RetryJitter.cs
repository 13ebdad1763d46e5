namespace Waverless.Apps;

/// <summary>Determines how much of a retry delay is random.</summary>
public enum RetryJitter
{
    /// <summary>The delay is not random.</summary>
    None,

    /// <summary>The delay is random between 50% and 100% of its maximum.</summary>
    Equal,

    /// <summary>The delay is random between 0% and 100% of its maximum.</summary>
    Full,
}
