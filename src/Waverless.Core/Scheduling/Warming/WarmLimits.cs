namespace Waverless.Scheduling.Warming;

/// <summary>Limits for warm instances.</summary>
internal static class WarmLimits
{
    /// <summary>Maximum number of warm instances of an app.</summary>
    public const int AppInstancesMax = 64;

    /// <summary>
    /// Maximum number of warm instances on a node. Apps with the highest demand come first.
    /// </summary>
    public const int NodeInstancesMax = 256;

    /// <summary>
    /// Maximum number of apps that are warmed at the same time. Further apps are warmed later.
    /// </summary>
    public const int WarmingsMax = 8;

    /// <summary>Default number of seconds after which an idle app is no longer kept warm.</summary>
    public const int IdleSeconds = 60;

    /// <summary>
    /// Minimum number of milliseconds between two requests to warm the same app for a call chain.
    /// </summary>
    public const int PrewarmIntervalMs = 1_000;
}
