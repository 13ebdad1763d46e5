using System.Text;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;
using Waverless.Testing.Contracts.Storage;

namespace Waverless.Storage.Logs;

/// <summary>
/// The engine deletes its copy of a partition that another node owns, while the shared log still
/// receives a commit from this node.
/// </summary>
public sealed class AbandonedCopyTests
{
    private static readonly PartitionId P = new("shop", 0);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Deleting_the_local_copy_rejects_waiting_commits_and_writes_no_checkpoint()
    {
        var log = new TestLog();
        var listener = new RecordingListener();
        await using var engine = new MemoryStorageEngine();
        ((ILoggedEngine)engine).UseLog(new LogSource { Log = log, CheckpointEntries = 2 });
        await engine.OpenAsync(listener, TimeProvider.System, Ct);
        Assert.True((await engine.CommitAsync(P, Create("a"), Ct)).IsCommitted);

        var gate = new TaskCompletionSource();
        log.Gate = gate.Task;
        var withEvent = Create("b");
        withEvent.AddEvent(
            EventCondition.Always,
            default,
            null,
            "f"u8,
            EventState.Due,
            0,
            EventPosition.NormalPriority,
            new EventRecord { Kind = EventKind.Message }
        );
        var running = engine.CommitAsync(P, withEvent, Ct);
        var waiting = engine.CommitAsync(P, Create("a"), Ct);
        var announced = listener.All.Count;
        ((IPartitionTransfer)engine).Delete(P);
        gate.SetResult();

        Assert.True((await running).IsCommitted);
        Assert.Equal(CommitRejection.Unavailable, (await waiting).Rejection);
        Assert.Equal(2, log.Entries);
        Assert.Equal(0, log.Checkpoints);
        Assert.Equal(announced, listener.All.Count);
    }

    /// <summary>Returns a commit that creates a key, and fails if the key exists.</summary>
    private static Commit Create(string key)
    {
        var commit = new Commit();
        commit.RequireAbsent(Encoding.UTF8.GetBytes(key));
        commit.Put(Encoding.UTF8.GetBytes(key), "x"u8);
        return commit;
    }
}
