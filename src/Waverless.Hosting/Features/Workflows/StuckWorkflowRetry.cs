using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Workflows;

namespace Waverless.Hosting.Health;

/// <summary>Tries the node's code once on each workflow that earlier code could not continue.</summary>
/// <remarks>Waits until the node owns a partition, because its former owner can have older code.</remarks>
internal sealed class StuckWorkflowRetry(Node node, TimeProvider time)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    // The statuses that were not read yet. Null for a partition that is done.
    private readonly Dictionary<PartitionId, KvRange?> _unread = [];

    private IEnumerable<PartitionId> Remaining =>
        ReplayCheck
            .PartitionsOf(node)
            .Where(partition => !_unread.TryGetValue(partition, out var rest) || rest is not null);

    public void Start()
    {
        if (Remaining.Any())
        {
            var started = time.GetUtcNow();
            node.Health.Observe(Task.Run(() => RunAsync(started)), "continuing workflows");
        }
    }

    private async Task RunAsync(DateTimeOffset? started)
    {
        try
        {
            await new BackgroundLoop(time, RetryInterval, node.Stopping).RunAsync(async () =>
            {
                (var now, started) = (started ?? time.GetUtcNow(), null);
                foreach (var partition in Remaining.Where(node.Events.IsLocal).ToList())
                {
                    try
                    {
                        await ScanAsync(partition, now);
                    }
                    catch (Exception refused)
                        when (refused
                                is StorageException
                                    or KvWriteException
                                    or InvocationRefusedException
                        )
                    {
                        // The store reports its own failures, and the next round continues the scan.
                    }
                }

                return Remaining.Any() ? Round.Later : Round.Done;
            });
        }
        catch (Exception failure) when (!node.IsReady)
        {
            node.Health.Interrupt(failure);
        }
    }

    private async Task ScanAsync(PartitionId partition, DateTimeOffset now)
    {
        _unread.TryAdd(partition, KvRange.Prefix(WorkflowKeys.StatusPrefix));
        while (node.IsReady && _unread[partition] is { } range)
        {
            var page = await node.Engine.ScanAsync(
                partition,
                range,
                ReadOptions.System,
                node.Stopping
            );
            foreach (var entry in page.Entries)
            {
                if (
                    WorkflowScan.Read(partition, entry)
                        is { State: WorkflowState.NeedsAttention, AwaitsRetry: false } stuck
                    && stuck.ChangedAt < now
                    && HasCodeOf(stuck)
                )
                {
                    _unread[partition] = range.ContinueAt(entry.Key);
                    await WakeAsync(partition, stuck);
                }
            }

            _unread[partition] = page.Next is { } next ? range.ContinueAt(next) : null;
        }
    }

    private bool HasCodeOf(Workflow stuck) =>
        node.Catalog.Current.Apps.TryGetValue(stuck.Function.App, out var app)
        && app.TryFind(stuck.Function.Function, out var function)
        && function.Manifest.IsWorkflow;

    private ValueTask<bool> WakeAsync(PartitionId home, Workflow stuck)
    {
        var wake = WorkflowMessage.Control($"{stuck.Function}", stuck.Id, WorkflowInputKind.Wake);
        return node.Workflows.TryCommitAsync(
            home,
            new Commit(),
            [WorkflowMessage.InFlowOf(stuck, wake) with { Home = home }],
            node.Stopping,
            stuck.Context
        );
    }
}
