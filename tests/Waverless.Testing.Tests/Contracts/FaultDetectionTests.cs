using System.Buffers;
using Waverless.Cluster;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Scheduling;

namespace Waverless.Testing.Contracts;

/// <summary>The contracts fail for implementations with typical mistakes.</summary>
public sealed class FaultDetectionTests
{
    [Theory]
    [InlineData("greedy", "recognizes its own package")]
    [InlineData("throws", "A failure is returned as a result")]
    [InlineData("no drain", "Draining waits")]
    [InlineData("shares buffer", "does not change a result")]
    [InlineData("keeps host", "the host of its own invocation")]
    [InlineData("hides refusal", "the status of the refusal")]
    public Task A_faulty_runtime_fails(string fault, string promise) =>
        BreaksAsync(ContractOf(fault, TimeSpan.FromMinutes(5)), promise);

    [Theory]
    [InlineData("owner", "only if they are offered")]
    [InlineData("index as id", "large and have gaps")]
    [InlineData("caches", "the same epoch")]
    [InlineData("needs idle node", "all overloaded")]
    [InlineData("needs key", "A single node")]
    [InlineData("round robin", "A key selects the same node")]
    public Task A_faulty_scheduler_fails(string fault, string promise) =>
        BreaksAsync(
            new SchedulerContract(() => new FaultyScheduler(fault)) { HasKeyAffinity = true },
            promise
        );

    [Theory]
    [InlineData("forgets", "outbox survive a restart")]
    [InlineData("events only", "Deadlines are announced")]
    [InlineData("events only", "Completions are announced")]
    [InlineData("hides skipped", "Conditional events depend")]
    [InlineData("hides conflicts", "concurrent creates of a key")]
    [InlineData("copies", "the Commit object of the caller")]
    [InlineData("one area", "The deduplication record holds")]
    [InlineData("drops command", "returns the first result")]
    public Task A_faulty_engine_fails(string fault, string promise) =>
        BreaksAsync(new StorageEngineContract(() => new FaultyPlace(fault)), promise);

    [Fact]
    public async Task A_runtime_that_ignores_the_deadline_fails_by_timeout() =>
        Assert.Contains(
            "did not end within",
            await BreaksAsync(
                ContractOf("no deadline", TimeSpan.FromMilliseconds(100)),
                "The deadline ends"
            )
        );

    [Fact]
    public async Task An_implementation_that_blocks_its_thread_fails_by_timeout()
    {
        var created = new TaskCompletionSource<IScheduler>();
        var contract = new SchedulerContract(Block) { Timeout = TimeSpan.FromMilliseconds(100) };

        Assert.Contains("did not end within", await BreaksAsync(contract, "The name"));
        created.SetResult(new FaultyScheduler("owner"));

        IScheduler Block() => created.Task.Result;
    }

    [Fact]
    public async Task Running_all_cases_reports_each_failure()
    {
        var contract = new SchedulerContract(() => new FaultyScheduler("owner"));

        var failure = await Assert.ThrowsAsync<ContractException>(() => contract.RunAllAsync());

        Assert.InRange(failure.FailedCases.Count, 2, contract.Cases.Count - 1);
        Assert.All(failure.FailedCases, name => Assert.Contains(name, failure.Message));
        Assert.Contains("Pick returned node 2 for the nodes [1, 3]", failure.Message);
    }

    [Fact]
    public async Task Cases_of_missing_functions_are_skipped_with_the_reason()
    {
        var package = FunctionRuntimeContract.CreatePackage(
            "app.words",
            "echo=return fail=throw"u8,
            "echo",
            "fail"
        );

        var results = await new FunctionRuntimeContract(
            () => new WordRuntime(),
            package
        ).RunAllAsync();

        Assert.Equal(
            [
                "InvalidPackage is not set.",
                "The app has no function 'copy'.",
                "The app has no function 'spin'.",
            ],
            results.Select(one => one.SkipReason).OfType<string>().Distinct().Order()
        );
    }

    [Fact]
    public async Task An_unknown_name_and_a_cancellation_are_not_reported_as_broken_promises()
    {
        var contract = new SchedulerContract(() => new FaultyScheduler("owner"));

        await Assert.ThrowsAsync<ArgumentException>(() => contract.RunAsync("unknown"));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            contract.RunAllAsync(new(canceled: true))
        );
    }

    private static FunctionRuntimeContract ContractOf(string fault, TimeSpan timeout) =>
        new(
            () => new WordRuntime(fault),
            FunctionRuntimeContract.CreatePackage(
                "app.words",
                "echo=return fail=throw spin=loop copy=assign"u8,
                "echo",
                "fail",
                "spin",
                "copy"
            )
        )
        {
            Timeout = timeout,
        };

    private static async Task<string> BreaksAsync(ContractSuite contract, string promise)
    {
        var name = Assert.Single(
            contract.Cases,
            one => one.Contains(promise.Replace(' ', '_'), StringComparison.Ordinal)
        );
        var failure = await Assert.ThrowsAsync<ContractException>(() => contract.RunAsync(name));
        Assert.Contains(promise, failure.Message);
        return failure.Message;
    }

    private sealed class FaultyScheduler(string fault) : IScheduler
    {
        private ClusterSnapshot? _cached;
        private int _picks;

        public string Name => "faulty";

        public NodeId? Pick(in SchedulingRequest request, ClusterSnapshot cluster) =>
            fault switch
            {
                "owner" => request.Leader,
                "index as id" => new NodeId((uint)cluster.Nodes.Length),
                "caches" => (_cached = _cached?.Epoch == cluster.Epoch ? _cached : cluster)
                    .Nodes[0]
                    .Id,
                "needs idle node" => cluster.Nodes.First(node => node.Active < node.Slots).Id,
                "needs key" => cluster.Nodes[(int)request.Key!.Value % cluster.Nodes.Length].Id,
                _ => cluster.Nodes[_picks++ % cluster.Nodes.Length].Id,
            };
    }

    private sealed class FaultyPlace(string fault) : StoragePlace
    {
        private readonly PlainDatabase _database = new();

        public override async ValueTask<IStorageEngine> OpenAsync(
            ICommitListener listener,
            StorageContractLimits limits
        )
        {
            var engine = new FaultyEngine(
                new PlainEngine(fault == "forgets" ? new() : _database, limits),
                listener,
                fault
            );
            await engine.OpenAsync(engine, Time, default);
            return engine;
        }

        public override ValueTask DisposeAsync() => default;
    }

    private sealed class FaultyEngine(IStorageEngine inner, ICommitListener listener, string fault)
        : DelegatingStorageEngine(inner),
            ICommitListener
    {
        public void OnCommitted(
            PartitionId p,
            Revision revision,
            Commit commit,
            ReadOnlySpan<int> skippedOrdinals
        )
        {
            if (fault != "events only" || commit.EventCount > 0)
            {
                listener.OnCommitted(
                    p,
                    revision,
                    commit,
                    fault == "hides skipped" ? [] : skippedOrdinals
                );
            }
        }

        public override ValueTask<KvRead> GetAsync(
            PartitionId p,
            KvKey key,
            ReadOptions how,
            IBufferWriter<byte> into,
            CancellationToken ct
        ) => Inner.GetAsync(p, key, fault == "one area" ? default : how, into, ct);

        public override async ValueTask<CommitResult> CommitAsync(
            PartitionId p,
            Commit commit,
            CancellationToken ct
        )
        {
            if (fault == "copies")
            {
                Assert.True(Commit.TryDecode(commit.Encoded, out commit, out _));
            }
            else if (fault == "drops command")
            {
                commit.Stamp(default, commit.StoreTimeMs, 0);
            }

            var result = await Inner.CommitAsync(p, commit, ct);
            return fault == "hides conflicts" ? CommitResult.Committed(result.Revision) : result;
        }
    }
}
