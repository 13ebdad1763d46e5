using Waverless.Apps;
using Waverless.Entities.Maintenance;
using Waverless.Events;
using Waverless.Invocations.Idempotency;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Nodes;
using Waverless.Timers;

namespace Waverless.Compatibility;

/// <summary>Selects the plugins of the commit pipeline for the behaviors of a host.</summary>
internal static class CommitPlugins
{
    /// <summary>Returns the plugins in the order of their checks and of their operations.</summary>
    public static IPlugin[] Select(CommitPipeline commits, NodeParts parts)
    {
        var (engine, behaviors) = (parts.Engine, parts.Settings.Behaviors);
        IPlugin?[] all =
        [
            // Batches and records
            new RespelledTimers(engine),
            behaviors.StrictEntities ? new PlainWrites(commits, parts.Entities) : null,
            behaviors.StrictCalls ? new UnsetKeyCheck() : null,
            new IdempotentBatch(commits),
            new TimerWrites(),
            behaviors.StrictTimers ? new TimerReplacement(engine, commits.Queues) : null,
            // Events
            new ShortEventValues(behaviors),
            new DebounceFormat(),
            behaviors.PropagateContext ? new ScopedFormats() : null,
            behaviors.MergeAtQuota ? new DebounceMerger(engine) : null,
        ];
        return [.. all.OfType<IPlugin>()];
    }
}
