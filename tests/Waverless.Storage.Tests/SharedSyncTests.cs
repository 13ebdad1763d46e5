using System.Buffers;
using Waverless.Kv;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;
using Waverless.Testing.Contracts.Storage;

namespace Waverless.Storage;

public sealed class SharedSyncTests() : SharedWriteContract(sync: true);

public sealed class SharedWriteTests() : SharedWriteContract(sync: false);

/// <summary>Partitions whose commits arrive during a write share the next write.</summary>
public abstract class SharedWriteContract
{
    private const int Waiting = 16;

    private readonly FaultyKeyspace _keyspace = new(new MemoryKeyspace(new MemoryVolume()));
    private readonly EngineContext _context;
    private readonly EngineCore _engine;
    private int _writes;

    protected SharedWriteContract(bool sync)
    {
        _context = new EngineContext
        {
            Keyspace = _keyspace,
            Limits = new StorageLimits { GroupBytesMax = 64 * 1024 },
            Listener = new RecordingListener(),
            Identity = new StoreIdentity(1, Guid.Empty, IsNew: true),
            Time = TimeProvider.System,
            Sync = sync,
        };
        _engine = new EngineCore(_context);
    }

    // Without sync, the first write runs on its caller's thread, and only the second starts the queue.
    private int Blocked => _context.Sync ? 1 : 2;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(10, 1)]
    [InlineData(70_000, Waiting)]
    public async Task Waiting_partitions_share_a_write_up_to_the_size_of_a_group(
        int bytes,
        int writes
    )
    {
        var results = await CommitDuringSyncAsync(bytes, outcome: null);

        Assert.All(results, result => Assert.True(result.IsCommitted));
        Assert.Equal(Blocked + writes, _writes);
        Assert.InRange(_engine.EstimateBytes(new("shop", 1)), bytes, (2 * bytes) + 1000);
    }

    [Fact]
    public async Task A_failed_write_fails_the_commits_of_all_its_partitions() =>
        Assert.All(
            await CommitDuringSyncAsync(
                10,
                new(CommitStatus.Unknown, CommitRejection.StorageFailed, "broken")
            ),
            result => Assert.Equal(CommitStatus.Unknown, result.Status)
        );

    [Fact]
    public async Task Batches_that_a_full_disk_rejects_together_are_written_separately() =>
        Assert.All(
            await CommitDuringSyncAsync(
                10,
                new(CommitStatus.Rejected, CommitRejection.StorageFull, "full")
            ),
            result => Assert.True(result.IsCommitted)
        );

    [Fact]
    public async Task Concurrent_writers_of_many_partitions_get_each_revision_once()
    {
        var counts = new int[8, 500];
        await Parallel.ForAsync(
            0,
            counts.Length,
            new ParallelOptions { MaxDegreeOfParallelism = 32 },
            async (i, _) =>
            {
                var result = await PutAsync(i % 8, $"k{i}", 10);
                Interlocked.Increment(ref counts[i % 8, result.Revision.Number - 1]);
            }
        );

        Assert.All(counts.Cast<int>(), count => Assert.Equal(1, count));
    }

    private async Task<CommitResult[]> CommitDuringSyncAsync(int bytes, WriteOutcome? outcome)
    {
        await Task.WhenAll(
            Enumerable.Range(0, Waiting + Blocked).Select(i => PutAsync(i, "first", 1))
        );
        using var disk = new ManualResetEventSlim();
        using var firstEnded = new ManualResetEventSlim();
        _keyspace.BeforeWrite = () =>
        {
            if (Interlocked.Increment(ref _writes) == Blocked + 1)
            {
                // Otherwise the first write could take the outcome.
                firstEnded.Wait(CancellationToken.None);
                _keyspace.NextWrite = outcome;
            }

            disk.Wait(CancellationToken.None);
        };
        var blocked = new List<Task<CommitResult>>();
        foreach (var partition in Enumerable.Range(Waiting, Blocked))
        {
            blocked.Add(Task.Run(() => PutAsync(partition, "k", 1)));
            await Eventually.HoldsAsync(() => Volatile.Read(ref _writes) == blocked.Count);
        }

        var commits = Enumerable.Range(0, Waiting).Select(i => PutAsync(i, "k", bytes)).ToList();
        await Eventually.HoldsAsync(() => _context.SharedSync.Waiting == Waiting);
        var isEarly = commits.Exists(commit => commit.IsCompleted);
        disk.Set();

        Assert.False(isEarly);
        Assert.All(await Task.WhenAll(blocked), result => Assert.True(result.IsCommitted));
        firstEnded.Set();
        var results = await Task.WhenAll(commits);
        for (var i = 0; i < Waiting; i++)
        {
            var value = new ArrayBufferWriter<byte>();
            await _engine.Reader.GetAsync(new("shop", i), "k", default, value, Ct);
            Assert.Equal(results[i].IsCommitted ? bytes : 0, value.WrittenCount);
        }

        return results;
    }

    private Task<CommitResult> PutAsync(int partition, string key, int bytes)
    {
        var commit = new Commit { IsAwaited = true };
        commit.Put(KvKey.FromString(key).Span, new byte[bytes]);
        return _engine.CommitAsync(new("shop", partition), commit, Ct).AsTask();
    }
}
