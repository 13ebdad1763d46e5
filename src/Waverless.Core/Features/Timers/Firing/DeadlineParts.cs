using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>Dependencies of <see cref="DeadlineDriver"/>.</summary>
internal sealed record DeadlineParts
{
    public required CommitPipeline Commits { get; init; }

    public required AppCatalog Catalog { get; init; }

    public required Backlog Backlog { get; init; }

    public required FlowRules Rules { get; init; }

    /// <summary>Sets the alarms of an app's suspended timers again. Null stands for all apps.</summary>
    public required Action<string?> ResumeTimers { get; init; }

    public required EventQueues Events { get; init; }

    public required OwnerSweeps Sweeps { get; init; }

    /// <summary>Updates the stored events.</summary>
    public required EventRecords Records { get; init; }

    /// <inheritdoc cref="EventParts.Remote"/>
    public IRemoteFunctions? Remote { get; init; }

    /// <inheritdoc cref="EventParts.HasOtherVersions"/>
    public required Func<string, bool> HasOtherVersions { get; init; }

    public required BackgroundTasks Tasks { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>
    /// Creates the system timers that wake <see cref="DeadlineDriver"/> at deadlines.
    /// </summary>
    public required TimeProvider AlarmTime { get; init; }

    public required ILogger Logger { get; init; }

    public required TimerMetrics Metrics { get; init; }

    /// <summary>Time for which idempotency keys are kept.</summary>
    public required TimeSpan KeyRetention { get; init; }

    public IStorageEngine Engine => Commits.Engine;

    /// <summary>
    /// This node's own storage engine, which does not forward requests to other nodes.
    /// </summary>
    public required IStorageEngine Local { get; init; }

    /// <summary>Provides the timestamps of commits. Null if the engine does not support this.</summary>
    public IStoreTimes? Times => Local.As<IStoreTimes>();

    /// <summary>Returns whether this node owns a partition.</summary>
    public required Func<PartitionId, bool> IsLocal { get; init; }

    /// <summary>
    /// Returns whether a partition can be read and written now. A partition that this node owns may
    /// not be available yet, because it is still being moved.
    /// </summary>
    public required Func<PartitionId, bool> IsServed { get; init; }

    public long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();
}
