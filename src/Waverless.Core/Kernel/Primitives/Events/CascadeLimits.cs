namespace Waverless.Events;

/// <summary>Limits for cascades.</summary>
internal static class CascadeLimits
{
    /// <summary>
    /// Maximum depth of an event in a cascade. Deeper events become dead letters.
    /// </summary>
    public const int DepthMax = 10_000;

    /// <summary>
    /// Maximum number of event ids that a cascade remembers. The cascade remembers ended events, so
    /// that it can ignore duplicate reports about them.
    /// </summary>
    public const int EndedMax = 65_536;

    /// <summary>Error text of an event that exceeds the maximum depth.</summary>
    public const string DepthExceeded =
        "DepthExceeded: the cascade is deeper than 10,000 events. Check for functions that trigger "
        + "each other endlessly.";
}
