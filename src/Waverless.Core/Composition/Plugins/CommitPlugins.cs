using Waverless.Apps;
using Waverless.Debouncing;
using Waverless.Entities.Maintenance;
using Waverless.Invocations.Idempotency;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Nodes;
using Waverless.Tenancy;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Compatibility;

/// <summary>Selects the plugins of the commit pipeline for the behaviors of a host.</summary>
internal static class CommitPlugins
{
    /// <summary>Returns the plugins in the order of their checks and of their operations.</summary>
    public static IPlugin[] Select(
        CommitPipeline commits,
        FormerRecords former,
        NodeEvents events,
        NodeParts parts
    )
    {
        var (engine, behaviors) = (parts.Engine, parts.Settings.Behaviors);
        IPlugin[] timers = behaviors.StrictTimers
            ?
            [
                new OwnedTimerRuns(),
                new TimerOwner(events.Parts),
                new TimerReplacement(engine, events.Queues),
            ]
            : [new QueuedTimerRuns(events.Queues, behaviors.Traps)];
        IPlugin?[] all =
        [
            // Batches and records
            new RespelledTimers(engine),
            behaviors.StrictEntities ? new PlainWrites(commits, parts.Entities) : null,
            behaviors.StrictCalls ? new UnsetKeyCheck() : null,
            new IdempotentBatch(commits, former),
            new TimerWrites(),
            new DialectWarnings(parts.Loggers),
            .. timers,
            // Messages
            behaviors.InheritPriority
                ? null
                : new UninheritedPriority(),
            new DebouncedSends(),
            new JobSends(events.Jobs),
            new StartingEvents(commits),
            new WorkflowSends(commits, events.Starts),
            new IdempotentSends(parts.Contexts, former),
            parts.Contexts.Tenants is null ? null : new GivenJobIds(commits),
            behaviors.DeadLetterUnreadableKeys
                ? new UnreadableKeyStage()
                : new RejectedBatches(behaviors.Traps),
            // Events
            new ShortEventValues(behaviors),
            new DebounceFormat(),
            behaviors.MergeAtQuota ? new DebounceMerger(engine) : null,
        ];
        return [.. all.OfType<IPlugin>()];
    }
}
