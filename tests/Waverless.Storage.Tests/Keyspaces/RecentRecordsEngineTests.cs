using System.Buffers;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;
using Waverless.Storage.Logs;
using Waverless.Testing.Contracts.Storage;

namespace Waverless.Storage.Keyspaces;

/// <summary>Runs the same operations on an engine with recent records, and on one without.</summary>
public sealed class RecentRecordsEngineTests
{
    private const int Steps = 300;

    private static readonly PartitionId P = new("shop", 0);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunTheory]
    [InlineData(false, "moved")]
    [InlineData(true, "lost")]
    public async Task Erasures_expiry_moves_and_lost_commits_have_the_same_results_without_the_table(
        bool hasLog,
        string replacement
    )
    {
        foreach (var seed in TestSeed.Range(3))
        {
            // With few slots, keys also displace each other.
            var cached = await RunAsync(seed, hasLog, () => new(16 * RecentRecords.RecordBytesMax));
            var plain = await RunAsync(seed, hasLog, recent: null);

            Assert.Equal(plain, cached);
            foreach (var kind in (string[])["erased", "expired", "snapshot", replacement])
            {
                Assert.Contains(plain, result => result.StartsWith(kind, StringComparison.Ordinal));
            }
        }
    }

    private static async Task<List<string>> RunAsync(
        int seed,
        bool hasLog,
        Func<RecentRecords>? recent
    )
    {
        await using var place = new RocksDbPlace();
        await using var engine = new RocksDbStorageEngine(place.Options()) { Recent = recent };
        using var run = new Run(engine, hasLog ? new() : null, new(seed));
        await run.OpenAsync();
        for (var step = 0; step < Steps; step++)
        {
            await run.StepAsync();
        }

        return run.Results;
    }

    private sealed class Run(RocksDbStorageEngine engine, TestLog? log, Random random) : IDisposable
    {
        private static readonly string[] Keys = ["a", "b", "c", "d", "e"];

        private readonly SetClock _clock = new();
        private IReadSnapshot? _snapshot;

        // The last export, which can lack later commits.
        private List<MovedRecord> _exported = [];

        public List<string> Results { get; } = [];

        public async Task OpenAsync()
        {
            if (log is not null)
            {
                log.Content = reader => log.Batches.ForEach(batch => reader.AddEntry(batch));
                ((ILoggedEngine)engine).UseLog(new() { Log = log });
            }

            await engine.OpenAsync(new RecordingListener(), _clock, Ct);
            await CommitAsync("written", RandomCommit());
        }

        public async Task StepAsync()
        {
            _clock.NowMs += random.Next(20);
            await (
                random.Next(20) switch
                {
                    0 => EraseAsync(),
                    1 or 2 => ExpireAsync(),
                    3 => log is null ? MoveAsync() : LoseCommitAsync(log),
                    4 => OpenSnapshotAsync(),
                    _ => CommitAsync("written", RandomCommit()),
                }
            );
            foreach (var key in Keys)
            {
                await ReadAsync(key, KeyArea.Data);
                await ReadAsync(key, KeyArea.System);
            }
        }

        public void Dispose()
        {
            _snapshot?.Dispose();
            _snapshot = null;
        }

        private KvKey RandomKey() => Keys[random.Next(Keys.Length)];

        private Commit RandomCommit()
        {
            var commit = new Commit();
            if (random.Next(4) == 0)
            {
                commit.RequirePresent(RandomKey().Span, (KeyArea)random.Next(2));
            }

            var key = RandomKey().Span;
            var area = (KeyArea)random.Next(2);
            var value = new byte[random.GetItems([0, 8, 40, RecentRecords.RecordBytesMax], 1)[0]];
            random.NextBytes(value);
            switch (random.Next(4))
            {
                case 0:
                    commit.Delete(key, area);
                    break;
                case 1:
                    commit.PutFor(key, value, random.Next(1, 100), area);
                    break;
                default:
                    commit.Put(key, value, area);
                    break;
            }

            return commit;
        }

        private async Task<CommitResult> CommitAsync(string kind, Commit commit)
        {
            commit.Stamp(default, _clock.NowMs, 0);
            var result = await engine.CommitAsync(P, commit, Ct);
            Results.Add($"{kind} {result.Status} {result.Rejection} {result.Revision.Number}");
            return result;
        }

        private async Task ReadAsync(KvKey key, KeyArea area)
        {
            var value = new ArrayBufferWriter<byte>();
            var read = await engine.GetAsync(P, key, new() { Area = area }, value, Ct);
            Results.Add($"read {read} {Convert.ToHexString(value.WrittenSpan)}");
            if (_snapshot is not null)
            {
                value.Clear();
                read = await _snapshot.GetAsync(key, area, value, Ct);
                Results.Add($"snapshot {read} {Convert.ToHexString(value.WrittenSpan)}");
            }
        }

        private async Task OpenSnapshotAsync()
        {
            Dispose();
            _snapshot = await engine.SnapshotAsync(P, default, Ct);
        }

        private async Task EraseAsync()
        {
            var key = RandomKey();
            var commit = new Commit();
            commit.Delete(key.Span);
            var deletion = await CommitAsync("deleted", commit);
            commit = new();
            commit.EraseHistory(key.Span, 0, deletion.Revision.Number);
            await CommitAsync("erased", commit);
            await CommitAsync(
                "erased",
                new Erasure(ErasureStep.Events, key, deletion.Revision.Number).ToCommit()
            );
        }

        private async Task ExpireAsync()
        {
            foreach (var due in await engine.ReadExpiringAsync(P, 0, _clock.NowMs, 100, Ct))
            {
                var commit = new Commit();
                commit.Expire(due.Key.Span, due.Number, due.DeadlineMs, due.Area);
                await CommitAsync("expired", commit);
            }
        }

        /// <summary>Replaces the partition with a copy whose values differ from the recent ones.</summary>
        private Task MoveAsync()
        {
            Dispose();
            List<MovedRecord> records = [];
            uint incarnation;
            using (var export = ((IPartitionTransfer)engine).Export(P))
            {
                export.ReadNext(records, int.MaxValue);
                incarnation = export.Incarnation;
            }

            ((IPartitionTransfer)engine).Delete(P);
            var import = ((IPartitionTransfer)engine).Import(P, incarnation);
            import.Write(_exported is [] ? records : _exported);
            Results.Add($"moved {import.Complete()}");
            _exported = records;
            return Task.CompletedTask;
        }

        /// <summary>Applies a commit to the copy, reads it early, and lets the log lose it.</summary>
        private async Task LoseCommitAsync(TestLog shared)
        {
            Dispose();
            var head = ((ILoggedEngine)engine).HeadOf(P)!;
            var gate = new TaskCompletionSource();
            shared.Gate = gate.Task;
            shared.Failure = LogOutcome.Unknown;
            var key = RandomKey();
            var applied = new TaskCompletionSource(
                TaskCreationOptions.RunContinuationsAsynchronously
            );
            var commit = new Commit { OnApplied = applied.SetResult };
            commit.Put(key.Span, "lost"u8);
            var committing = CommitAsync("lost", commit);
            await applied.Task;

            var early = new ArrayBufferWriter<byte>();
            await engine.GetAsync(P, key, new() { IncludesUnconfirmed = true }, early, Ct);
            Assert.Equal("lost"u8, early.WrittenSpan);
            await ReadAsync(key, KeyArea.Data);
            gate.SetResult();
            await committing;

            shared.Failure = null;
            await ((ILoggedEngine)engine).LoadAsync(head, Ct);
        }
    }
}
