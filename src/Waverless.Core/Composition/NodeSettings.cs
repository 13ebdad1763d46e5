using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Invocations.Idempotency;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Scheduling.Warming;

namespace Waverless.Nodes;

/// <summary>Limits and settings of one node.</summary>
internal sealed record NodeSettings
{
    public uint NodeId { get; init; } = 1;

    /// <summary>Time for which the change log keeps a commit. Null for no limit.</summary>
    public TimeSpan? ChangeLogRetention { get; init; }

    /// <summary>Time for which a bucket keeps an unused object.</summary>
    public TimeSpan ObjectRetention { get; init; } = TimeSpan.FromDays(30);

    public MemoryBudget Memory { get; init; } = MemoryBudget.Default;

    public KvLimits Kv { get; init; } = new();

    /// <summary>Storage quota of apps whose manifest sets none. Null means no limit.</summary>
    public AppQuota? Quota { get; init; }

    public long BacklogSoftMax { get; init; } = Backlog.SoftMaxDefault;

    /// <summary>Default backlog quota of a fairness key. Null for the soft limit.</summary>
    public long? BacklogPerKeyMax { get; init; }

    public long BacklogHardMax { get; init; } = Backlog.HardMaxDefault;

    /// <summary>Time in which a trigger for a set of keys can return, and keeps its records.</summary>
    public TimeSpan UnusedSetDelay { get; init; } = TimeSpan.FromHours(1);

    /// <summary>Maximum size of the streamed payloads in memory. See <c>PayloadBudget</c>.</summary>
    public long BufferedBytesMax { get; init; } = long.MaxValue;

    /// <summary>Maximum size of the values of other nodes that this node keeps in memory.</summary>
    public long CachedBytesMax { get; init; } = 64 << 20;

    public DeferredBounds Deferred { get; init; } = new();

    public EventBounds Events { get; init; } = new();

    public DeadLetterBounds DeadLetters { get; init; } = new();

    public int AttemptsMax { get; init; } = RetryPolicy.AttemptsMaxDefault;

    public TimeSpan FirstRetryDelay { get; init; } = RetryPolicy.DefaultFirstDelay;

    public TimeSpan MaxRetryDelay { get; init; } = RetryPolicy.DefaultMaxDelay;

    /// <summary>
    /// Time for which idempotency keys are kept, measured by the clock of the store.
    /// </summary>
    public TimeSpan IdempotencyRetention { get; init; } = IdempotencyLimits.DefaultRetention;

    /// <summary>Time for which the status of a job is kept after the job has ended.</summary>
    public TimeSpan JobRetention { get; init; } = JobLimits.DefaultRetention;

    /// <summary>
    /// Time for which events wait for a function that no node has. Applies only to a cluster that
    /// shares a database.
    /// </summary>
    public TimeSpan MissingFunctionTimeout { get; init; } = TimeSpan.FromMinutes(15);

    /// <summary>
    /// Maximum time that a stopping node waits for cancelled functions before it closes the store.
    /// </summary>
    public TimeSpan CancelTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Time after which a warning is logged if a replaced app version is still running.
    /// </summary>
    public TimeSpan DrainTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Weights that the host declares, by normalized key. Null if there are none.</summary>
    public IReadOnlyDictionary<string, double>? Weights { get; init; }

    public WarmSettings Warming { get; init; } = new();

    /// <summary>Named limits that the host declares.</summary>
    public ImmutableDictionary<string, LimitSettings> Limits { get; init; } =
        ImmutableDictionary<string, LimitSettings>.Empty;
}
