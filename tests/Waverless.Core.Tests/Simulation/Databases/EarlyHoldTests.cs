using System.Buffers;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Outputs;
using Waverless.Simulation.Clusters;

namespace Waverless.Simulation.Databases;

/// <summary>Functions that read a hot key before the database has stored the previous commit.</summary>
public sealed class EarlyHoldTests
{
    private const int Callers = 8;

    private readonly ClusterSim _sim = new(nodes: 1, createDatabase: loop => new SimDatabase(loop));
    private readonly TaskCompletionSource<LogOutcome?> _append = new();
    private readonly TaskCompletionSource _resume = new();
    private readonly List<int> _read = [];
    private int _called;

    private ClusterSimNode Node => _sim.Nodes[1];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(LogId.PartitionLost)]
    public void No_response_or_call_leaves_before_the_state_that_was_read_is_durable(bool isLost) =>
        Run(async () =>
        {
            var calls = new List<Task<InvocationResult>>();
            foreach (var how in new[] { "write", "write", "read", "fail", "call" })
            {
                calls.Add(Node.CallAsync("app/add", how));
                await _sim.Loop.DelayAsync(0.02);
            }

            Assert.Equal([0, 1, 2, 2, 2], _read.Select(value => value - Callers));
            Assert.DoesNotContain(calls, call => call.IsCompleted);
            Assert.Equal(0, _called);
            Assert.Equal($"{Callers}", await Node.GetAsync("app", "sum"));

            EndAppend(isLost ? LogOutcome.NotOwner : null);
            var results = await Task.WhenAll(calls);

            // The first commit depends on no other, so the node repeats it.
            Assert.True(results[0].IsCompleted, results[0].Error);
            Assert.All(
                results[1..],
                result => Assert.Equal(isLost, result.Status == InvocationStatus.Unavailable)
            );
            Assert.Equal(isLost ? 0 : 1, _called);
            Assert.Equal($"{Callers + (isLost ? 1 : 3)}", await Node.GetAsync("app", "sum"));
        });

    [FullRunFact]
    [ExpectsLog(LogId.PartitionLost)]
    public void A_run_that_read_a_lost_commit_cannot_commit_after_its_revision_was_reused() =>
        Run(async () =>
        {
            Task<InvocationResult>[] calls = [Node.CallAsync("app/add"), Node.CallAsync("app/add")];
            await _sim.Loop.DelayAsync(0.02);
            var late = Node.CallAsync("app/add", "pause");
            await _sim.Loop.DelayAsync(0.02);
            EndAppend(LogOutcome.NotOwner);
            await Task.WhenAll(calls);
            Assert.True((await Node.SetAsync("app", "sum", "100")).IsCommitted);

            _resume.SetResult();

            Assert.Equal(InvocationStatus.Unavailable, (await late).Status);
            Assert.Equal("100", await Node.GetAsync("app", "sum"));
        });

    [Theory]
    [InlineData("store")]
    [InlineData("store scan")]
    [InlineData("invoker")]
    [InlineData("detached")]
    [InlineData("detached scan")]
    public void A_read_outside_the_transaction_is_not_older_than_the_hot_key(string how) =>
        Run(async () =>
        {
            var first = Node.CallAsync("app/add");
            await _sim.Loop.DelayAsync(0.02);
            Task<InvocationResult>[] calls = [first, Node.CallAsync("app/add", how)];
            await _sim.Loop.DelayAsync(0.02);
            Assert.Equal([Callers, Callers + 1], _read);

            EndAppend(null);

            Assert.All(
                await Task.WhenAll(calls),
                result => Assert.True(result.IsCompleted, result.Error)
            );
            Assert.Equal([Callers, Callers + 1, Callers + 1], _read);
        });

    [Fact]
    [ExpectsLog(LogId.PartitionLost)]
    public void A_run_that_read_a_lost_commit_cannot_write_through_the_store() =>
        Run(async () =>
        {
            var first = Node.CallAsync("app/add");
            await _sim.Loop.DelayAsync(0.02);
            Task<InvocationResult>[] calls = [first, Node.CallAsync("app/add", "copy")];
            await _sim.Loop.DelayAsync(0.02);

            EndAppend(LogOutcome.NotOwner);

            Assert.Equal(InvocationStatus.Unavailable, (await Task.WhenAll(calls))[1].Status);
            await _sim.Loop.DelayAsync(2);
            Assert.Null(await Node.GetAsync("app", "copy"));
        });

    [Fact]
    public void A_run_with_an_open_request_reads_a_hot_key_only_when_the_key_is_durable() =>
        Run(async () =>
        {
            var first = Node.CallAsync("app/add");
            await _sim.Loop.DelayAsync(0.02);
            Task<InvocationResult>[] calls = [first, Node.CallAsync("app/add", "request")];
            await _sim.Loop.DelayAsync(0.02);
            Assert.Equal([Callers], _read);

            EndAppend(null);

            Assert.All(
                await Task.WhenAll(calls),
                result => Assert.True(result.IsCompleted, result.Error)
            );
            Assert.Equal([Callers, Callers + 1], _read);
        });

    [Fact]
    public void Output_in_another_partition_is_stored_only_when_the_hot_key_is_durable() =>
        Run(
            async () =>
            {
                _sim.Database!.BeforeAppend = null;
                var jobs = Node.Node.Jobs;
                var id = await jobs.EnqueueTextAsync("app/add", "output");
                await _sim.Loop.DelayAsync(0.1);
                var output = OutputAddress.Of((await jobs.FindAsync(id))!);
                var home = output.HomeIn(Node.Node.Catalog.Current.Apps["app"].Partitions);
                var records = new RecordReader(Node.Engine, home);
                Assert.NotEqual(new PartitionId("app", 0), home);

                var appends = 0;
                _sim.Database.BeforeAppend = () =>
                    appends++ == 0 ? _append.Task : Task.FromResult<LogOutcome?>(null);
                var first = Node.CallAsync("app/add");
                await _sim.Loop.DelayAsync(0.02);
                _resume.SetResult();
                await _sim.Loop.DelayAsync(0.1);
                Assert.Equal([Callers, Callers + 1], _read);
                Assert.Null(await records.ReadEntryAsync(output.Head));

                EndAppend(null);

                Assert.True((await first).IsCompleted);
                Assert.Equal(JobState.Succeeded, (await jobs.WaitAsync(id))!.State);
                Assert.NotNull(await records.ReadEntryAsync(output.Head));
            },
            partitions: 16
        );

    private async Task ReadOutsideAsync(ScriptCall call)
    {
        var (host, home, store) = ((INodeHost)call.Host, call.Invocation.Home, Node.Store("app"));
        var (into, range) = (new ArrayBufferWriter<byte>(), new KvRange("sum", "sum\0", 1));
        if (call.Text.EndsWith("scan", StringComparison.Ordinal))
        {
            var page = await (
                call.Text == "store scan"
                    ? store.ScanAsync(range)
                    : host.ScanAsync(home, range, isDetached: true, default)
            );
            into.Write(page.Entries[0].Value.Span);
        }
        else
        {
            await (
                call.Text == "store"
                    ? store.GetAsync("sum", into)
                    : host.GetDetachedAsync(home, "sum", into, default)
            );
        }

        _read.Add(int.Parse(into.WrittenSpan));
    }

    private void EndAppend(LogOutcome? failure)
    {
        _sim.Database!.BeforeAppend = null;
        _append.SetResult(failure);
    }

    private async Task AddAsync(ScriptCall call)
    {
        if (call.Text == "request")
        {
            ((INodeHost)call.Host).ConfirmLaterReads();
        }

        if (call.Text == "output")
        {
            await _resume.Task;
        }

        var sum = int.Parse(await call.GetAsync("sum") ?? "0");
        _read.Add(sum);
        await (
            call.Text switch
            {
                "fail" => throw new InvalidOperationException($"{sum}"),
                "call" => call.CallAsync("app/inner"),
                "copy" => Node.Store("app").CommitAsync(new KvBatch().Set("copy", "x"u8)).AsTask(),
                "invoker" => Node
                    .Node.Invoker.InvokeAsync(
                        new InvocationRequest(new FunctionAddress("app", "peek"))
                    )
                    .AsTask(),
                "store" or "store scan" or "detached" or "detached scan" => ReadOutsideAsync(call),
                "output" => Task.FromResult(call.Host.AppendOutput($"{sum}")),
                "pause" => _resume.Task,
                _ => _sim.Loop.DelayAsync(0.001),
            }
        );
        if (call.Text != "read")
        {
            await call.SetAsync("sum", $"{sum + 1}");
        }
    }

    private void Run(Func<Task> story, int partitions = 1)
    {
        var app = _sim.App("app")
            .Function("add", f => f.Post().OnMessage().Reads("sum").Writes("sum"), AddAsync)
            .Function(
                "peek",
                f => f.Rpc().Reads("sum"),
                async call => _read.Add(int.Parse((await call.GetAsync("sum"))!))
            )
            .Function("inner", f => f.Rpc(), _ => Task.FromResult(_called++));
        app.Partitions = partitions;
        app.IsKeyed = partitions > 1;
        _sim.Run(async () =>
        {
            await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => Node.CallAsync("app/add")));
            _read.Clear();
            _sim.Database!.BeforeAppend = () => _append.Task;
            await story();
        });
    }
}
