using Waverless.Debouncing;
using Waverless.Entities.Maintenance;
using Waverless.Entities.Shapes;
using Waverless.Invocations.Idempotency;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Outputs;
using Waverless.Repartitioning;
using Waverless.Search;
using Waverless.Tenancy;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Nodes;

/// <summary>Declares the system records of a node, and creates the component that moves them.</summary>
internal static class NodeRecords
{
    private const string LogCategory = "Waverless.Repartitioning";

    /// <exception cref="InvalidOperationException">A kind has a prefix that it cannot use.</exception>
    public static void Declare(NodeFoundation node, NodeEvents events, NodeWrites writes)
    {
        var (plugins, parts) = (node.Catalog.Plugins, node.Parts);
        plugins.Add([
            .. KernelKinds.Create(plugins),
            .. TimerKinds.Create(),
            .. WorkflowKinds.Create(events.Starts),
            new DebounceTransfer(parts.Engine, parts.Loggers.CreateLogger(LogCategory)),
            new JobKind(),
            new JobTransfer(events.Jobs),
            new JobAdoption(),
            new OutputKind(),
            new OutputLeases(writes.Commits, writes.Jobs),
            new OutputWriters(
                writes.Jobs,
                events.Retries,
                new(parts.Meters, parts.Labels),
                parts.Loggers.CreateLogger("Waverless.Workflows"),
                parts.Settings.Memory.OutputBytes
            ),
            new OutputQuotas(hasCustomEngine: node.LocalEngine.As<IRepartitionable>() is null),
            new OutputChanges(parts.Engine, node.Tasks),
            new SearchKind(),
            new BulkKind(),
            .. IdempotencyKinds.Create(),
            new IndexSummary(),
            new UnownedKind(ShapeRecords.Prefix),
            new RecordedPatterns(parts.Engine),
            new TenantVersionCheck(),
        ]);
        CheckPrefixes(plugins.Of<RecordKind>());
        parts.Entities.Records = new(
            parts.Engine,
            node.Catalog,
            node.Tasks,
            parts.Loggers.CreateLogger("Waverless.Entities")
        );
    }

    public static Repartitioner CreateLayouts(
        NodeFoundation node,
        NodeEvents events,
        NodeWrites writes,
        NodeTimers timers
    ) =>
        new(
            new LayoutParts
            {
                Events = events.Parts,
                Queues = events.Queues,
                Handover = events.Handover,
                Known = node.Parts.Layouts,
                Locks = writes.Locks,
                Limits = node.Parts.Settings.Kv,
                Readiness = node.Readiness,
                Peers = node.Connection,
                Resume = partition =>
                {
                    timers.Deadlines.Open(partition);
                    writes.Collector.CheckIfLocal(partition);
                },
                Delays = node.Parts.Delays,
                Logger = node.Parts.Loggers.CreateLogger(LogCategory),
            },
            node.LocalEngine
        );

    private static void CheckPrefixes(RecordKind[] kinds)
    {
        foreach (var kind in kinds)
        {
            if (
                Array.Find(
                    kinds,
                    one => one != kind && kind.Prefix.Span.StartsWith(one.Prefix.Span)
                ) is
                { } other
            )
            {
                throw new InvalidOperationException(
                    $"The records '{kind.Prefix}' are also declared as '{other.Prefix}'. Use another prefix."
                );
            }

            if (kind is IMovableKind && !RelocationMarks.CanMove(KeyArea.System, kind.Prefix.Span))
            {
                throw new InvalidOperationException(
                    $"The records '{kind.Prefix}' cannot move. "
                        + $"Begin their prefix with '{RelocationMarks.PlacedPrefix}'."
                );
            }
        }
    }
}
