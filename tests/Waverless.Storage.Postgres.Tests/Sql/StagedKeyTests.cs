using System.Security.Cryptography;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations.Idempotency;
using Waverless.Kv;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>Expired idempotency keys in the staged commits that a new owner applies.</summary>
public sealed class StagedKeyTests
{
    [FullRunTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_expired_key_is_free_only_if_the_commit_completes_its_message(
        bool completes
    )
    {
        await using var rig = await StagingRig.StartAsync();
        var nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        await rig.CommitAsync(commit => Send(commit, nowMs));
        var first = await ReadOnlyMessageAsync(rig);
        var held = await rig.BeginAsync(commit =>
        {
            Send(commit, nowMs + 2);
            if (completes)
            {
                commit.Complete("f"u8, EventState.Ready, first);
            }
        });
        await held.SendAsync();

        await rig.TakeOverAsync(new IdleNode());

        Assert.Equal(completes, await ReadOnlyMessageAsync(rig) != first);
    }

    private static void Send(Commit commit, long nowMs)
    {
        var key = IdempotencyScope.OfMessage("host", new("shop", "f"), "next");
        commit.Stamp(default, nowMs, 0);
        commit.AddEventOnce(
            new(key, LifetimeMs: 1, SHA256.HashData(""u8)),
            null,
            "f"u8,
            EventState.Ready,
            0,
            0,
            new() { Kind = EventKind.Message }
        );
    }

    private static async Task<EventPosition> ReadOnlyMessageAsync(StagingRig rig)
    {
        var all = await rig.Engine.ReadEventsAsync(
            StagingRig.P,
            new("f", EventState.Ready),
            default,
            10,
            TestContext.Current.CancellationToken
        );
        return Assert.Single(all).Position;
    }

    private sealed class IdleNode : ICommitListener, INodeWork
    {
        public void OnCommitted(
            PartitionId p,
            Revision revision,
            Commit commit,
            ReadOnlySpan<int> skippedOrdinals
        ) { }

        public bool IsRunning(
            PartitionId partition,
            string function,
            Func<PendingEvent, bool> matches
        ) => false;

        public DeployedApp? FindRenamed(string app) => null;

        public void OnDeadlineSkipped(PartitionId partition, long deadlineMs) { }
    }
}
