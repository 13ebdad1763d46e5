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
    /// Minimum number of milliseconds between two requests to a node to warm the same function.
    /// </summary>
    public const int PrewarmIntervalMs = 1_000;

    /// <summary>Seconds for which an idle process stays until its idle times are known.</summary>
    public const int ProcessIdleSeconds = 300;

    /// <summary>Milliseconds without a call from which an app counts as idle.</summary>
    public const int IdleMsMin = 10_000;

    /// <summary>Shortest predicted pause in milliseconds for which an app is unloaded early.</summary>
    public const int UnloadMsMin = 120_000;

    /// <summary>Hops that a chain is followed ahead of a running function.</summary>
    public const int HopsMax = 8;

    /// <summary>Functions on a node that one run announces. The nearest come first.</summary>
    public const int FunctionsAheadMax = 32;

    /// <summary>Successors that are tracked per function.</summary>
    public const int RelationsMax = 64;

    /// <summary>Nodes that are warmed for a function whose partition is uncertain.</summary>
    public const int NodesMax = 4;

    /// <summary>Runs of a function per 250 ms that announce their successors.</summary>
    public const int LookAheadsMax = 4;

    /// <summary>Milliseconds for which an app waits for an announced call.</summary>
    public const int HoldMsMax = 900_000;

    /// <summary>Milliseconds by which a start can precede a timer or delayed message.</summary>
    public const int LeadMsMax = 60_000;

    /// <summary>Deadlines that are read ahead per partition. If more are due, the app is warmed.</summary>
    public const int DeadlinesMax = 64;

    /// <summary>Failed starts in a row after which an app is not started in advance.</summary>
    public const int FailuresMax = 3;
}
