using Waverless.Apps;
using Waverless.Diagnostics;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Concurrency;

/// <summary>The loops of a node report their failures, and recover without new requests.</summary>
[ExpectsLog(LogId.BookkeepingRefused, LogId.ExpiryRefused)]
public sealed class FailingWorkTests
{
    private readonly Sim _sim = new();
    private int _copies;

    public FailingWorkTests()
    {
        _sim.App("source")
            .Share("target", "in_{}", KeyOperations.Get)
            .Function("idle", f => f.Post(), _ => Task.CompletedTask);
        _sim.App("target")
            .Function(
                "copy",
                f => f.OnSet("@source/in_{}").Reads("@source/in_{}"),
                _ =>
                {
                    _copies++;
                    return Task.CompletedTask;
                }
            );
    }

    [Theory]
    [InlineData("outbox", "Sending the messages of source")]
    [InlineData("completions", "Completing the events of target")]
    public void Rejected_event_commits_are_reported_until_they_succeed(string work, string text) =>
        _sim.Run(async () =>
        {
            using var metrics = new MetricSums(_sim.Meters);
            var node = await _sim.BootAsync();
            var rejected = work == "outbox" ? CommitTag.Accept : CommitTag.Complete;
            node.Engine.Fault = (_, commit) => Has(commit, rejected) ? Full() : null;

            await node.Store("source").SetTextAsync("in_1", "x");

            var failing = await FailingAsync(node, work);
            Assert.StartsWith(text, failing.Text);
            Assert.EndsWith("failed: no space.", failing.Text);
            metrics.ReadGauges();
            Assert.Equal(1, metrics[WaverlessTelemetry.BackgroundFailing]);
            Assert.Equal(
                failing.Failures,
                metrics[$"{WaverlessTelemetry.BackgroundFailures} {work}"]
            );

            await RecoverAsync(node);
            metrics.ReadGauges();
            Assert.Equal(0, metrics[WaverlessTelemetry.BackgroundFailing]);
            Assert.Equal(1, _copies);
        });

    [Fact]
    public void The_outbox_continues_after_its_partition_could_not_be_read() =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            node.Engine.AreEventsUnreadable = true;

            await node.Store("source").SetTextAsync("in_1", "x");

            await FailingAsync(node, "outbox");
            await RecoverAsync(node);
            Assert.Equal(1, _copies);
        });

    [Fact]
    public void A_failing_deletion_of_expired_keys_is_reported() =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.Store("source")
                .CommitAsync(new KvBatch().Set("old", "x"u8, TimeSpan.FromSeconds(1)));
            node.Engine.Fault = (_, _) => Full();

            await FailingAsync(node, "deadlines");
            await RecoverAsync(node);
        });

    [Fact]
    public void A_failing_deletion_of_an_unused_blob_is_reported_and_retried() =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await using (var blob = await node.Store("source").OpenBlobWriteAsync("film"))
            {
                await blob.WriteAsync(new byte[3 * 1024 * 1024]);
                node.Engine.Fault = (_, _) => Full();
            }

            await FailingAsync(node, "blob_purge");
            await RecoverAsync(node);
            var chunks = await node.Engine.ScanAsync(
                new PartitionId("source", 0),
                BlobKeys.Owners(),
                ReadOptions.System,
                default
            );
            Assert.Empty(chunks.Entries);
        });

    private static CommitResult Full() =>
        CommitResult.Rejected(CommitRejection.StorageFull, "no space");

    private static bool Has(Commit commit, CommitTag tag)
    {
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            if (operation.Tag == tag)
            {
                return true;
            }
        }

        return false;
    }

    private async Task<FailingWork> FailingAsync(SimNode node, string work)
    {
        await _sim.DelayAsync(5_000);
        Assert.Empty(node.Node.Health.Failing);
        await _sim.DelayAsync(25_000);
        var failing = Assert.Single(node.Node.Health.Failing);
        Assert.Equal(work, failing.Kind.Name);
        return failing;
    }

    private async Task RecoverAsync(SimNode node)
    {
        node.Engine.Fault = null;
        node.Engine.AreEventsUnreadable = false;
        await _sim.DelayAsync(10_000);
        Assert.Empty(node.Node.Health.Failing);
    }
}
