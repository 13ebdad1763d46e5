using Waverless.Invocations;
using Waverless.Kv.Logs;
using Waverless.Simulation.Clusters;

namespace Waverless.Simulation.Databases;

/// <summary>Functions that read a hot key before the database has stored the previous commit.</summary>
public sealed class EarlyTurnTests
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

    [Fact]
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

    private void EndAppend(LogOutcome? failure)
    {
        _sim.Database!.BeforeAppend = null;
        _append.SetResult(failure);
    }

    private async Task AddAsync(ScriptCall call)
    {
        var sum = int.Parse(await call.GetAsync("sum") ?? "0");
        _read.Add(sum);
        await (
            call.Text switch
            {
                "fail" => throw new InvalidOperationException($"{sum}"),
                "call" => call.CallAsync("app/inner"),
                "pause" => _resume.Task,
                _ => _sim.Loop.DelayAsync(0.001),
            }
        );
        if (call.Text != "read")
        {
            await call.SetAsync("sum", $"{sum + 1}");
        }
    }

    private void Run(Func<Task> story)
    {
        _sim.App("app")
            .Function("add", f => f.Post().Reads("sum").Writes("sum"), AddAsync)
            .Function("inner", f => f.Rpc(), _ => Task.FromResult(_called++));
        _sim.Run(async () =>
        {
            await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => Node.CallAsync("app/add")));
            _read.Clear();
            _sim.Database!.BeforeAppend = () => _append.Task;
            await story();
        });
    }
}
