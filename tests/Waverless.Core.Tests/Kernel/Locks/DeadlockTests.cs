using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Permissions;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Locks;

/// <summary>
/// Deadlocks between functions are detected soon, and the error names the functions.
/// </summary>
public sealed class DeadlockTests
{
    private readonly Sim _sim = new();

    [Fact]
    public void Waiting_for_a_lock_held_by_the_caller_fails_as_a_deadlock()
    {
        _sim.App("shop")
            .Answers(
                "a",
                f => f.Post().Writes("stock"),
                async call =>
                {
                    await call.LockAsync("stock");
                    return await call.CallAsync("shop/b");
                }
            )
            .Function("b", f => f.Rpc().Writes("stock"), call => call.LockAsync("stock"));
        Tell(async node =>
        {
            var response = await SoonAsync(node, "shop/a");
            Assert.Equal(InvocationStatus.Deadlock, response.Status);
            Assert.Contains(
                "Deadlock: 'shop/b' waits for the lock on 'stock', which 'shop/a' holds; "
                    + "'shop/a' waits for 'shop/b'.",
                response.Error,
                StringComparison.Ordinal
            );
        });
    }

    [Fact]
    public void A_call_cycle_at_the_concurrency_limit_fails_as_a_deadlock()
    {
        _sim.App("shop")
            .Answers("a", f => f.Post().Rpc(), async call => await call.CallAsync("shop/b"))
            .Answers(
                "b",
                f => f.Rpc().Concurrency(1),
                async call => await call.CallAsync("shop/a")
            );
        Tell(async node =>
        {
            var response = await SoonAsync(node, "shop/a");
            Assert.Equal(InvocationStatus.Deadlock, response.Status);
            Assert.Contains(
                "Deadlock: 'shop/a' waits to call 'shop/b', which has a concurrency of 1; "
                    + "'shop/b' waits for 'shop/a'.",
                response.Error,
                StringComparison.Ordinal
            );
            var functions = node.Node.Catalog.Current.Apps["shop"].Functions.Values;
            Assert.All(functions, function => Assert.Equal(0, function.Gate.Active));
        });
    }

    [Fact]
    public void Taking_two_locks_in_opposite_order_fails_one_of_the_two_functions()
    {
        _sim.App("shop");
        AddTwoLocks("one", "k_1", "k_2");
        AddTwoLocks("other", "k_2", "k_1");
        Tell(async node =>
        {
            var other = node.CallAsync("shop/one").AsTask();
            var responses = new[] { await SoonAsync(node, "shop/other"), await other };
            var failed = Assert.Single(responses, response => !response.IsCompleted);
            Assert.Equal(InvocationStatus.Deadlock, failed.Status);
            Assert.Contains("'shop/one'", failed.Error, StringComparison.Ordinal);
            Assert.Contains("'shop/other'", failed.Error, StringComparison.Ordinal);
        });
    }

    [Fact]
    public void A_deadlock_is_detected_later_when_the_waits_exceed_the_comparison_limit()
    {
        _sim.App("shop")
            .Function(
                "hold",
                f => f.Post().Writes("busy").Concurrency(2 * DeadlockDetector.ComparedMax),
                async call =>
                {
                    await call.LockAsync("busy");
                    await _sim.DelayAsync(call.Text == "long" ? 5_000 : 0);
                }
            );
        AddTwoLocks("one", "k_1", "k_2");
        AddTwoLocks("other", "k_2", "k_1");
        Tell(async node =>
        {
            var holding = node.CallAsync("shop/hold", "long").AsTask();
            await _sim.DelayAsync(10);
            var waiting = Enumerable
                .Range(0, DeadlockDetector.ComparedMax)
                .Select(_ => node.CallAsync("shop/hold").AsTask())
                .ToList();
            await _sim.DelayAsync(10);
            var circle = new[]
            {
                node.CallAsync("shop/one").AsTask(),
                node.CallAsync("shop/other").AsTask(),
            };
            await holding;
            Assert.DoesNotContain(circle, call => call.IsCompleted);
            Assert.All(await Task.WhenAll(waiting), one => Assert.True(one.IsCompleted, one.Error));
            var responses = await Task.WhenAll(circle);
            var failed = Assert.Single(responses, response => !response.IsCompleted);
            Assert.Equal(InvocationStatus.Deadlock, failed.Status);
        });
    }

    [Fact]
    public void Waiting_for_a_running_function_is_not_reported_as_a_deadlock()
    {
        _sim.App("shop")
            .Function(
                "work",
                f => f.Post().Rpc().Writes("stock").Concurrency(1),
                async call =>
                {
                    await call.LockAsync("stock");
                    await _sim.DelayAsync(2_000);
                }
            )
            .Answers("call", f => f.Post(), async call => await call.CallAsync("shop/work"))
            .Function("lock", f => f.Post().Writes("stock"), call => call.LockAsync("stock"));
        Tell(async node =>
        {
            string[] functions = ["work", "call", "lock", "call", "lock", "work", "call"];
            var calls = functions.Select(name => node.CallAsync($"shop/{name}").AsTask());
            var responses = await Task.WhenAll(calls.ToList());
            Assert.All(responses, response => Assert.True(response.IsCompleted, response.Error));
        });
    }

    [Fact]
    public void Waiting_for_a_lock_held_by_a_caller_on_another_node_fails_as_a_deadlock()
    {
        var sim = new ClusterSim();
        var (stock, shop) = TwoOwners(sim);
        sim.App(stock)
            .Answers(
                "a",
                f => f.Post().Calls($"{shop}/b").Writes("k"),
                async call =>
                {
                    await call.LockAsync("k");
                    return await call.CallAsync($"{shop}/b");
                }
            )
            .Share(shop, "k", KeyOperations.Set);
        sim.App(shop)
            .Function(
                "b",
                f => f.Rpc().Writes($"@{stock}/k").Commit(CommitMode.Immediate),
                call => call.LockAsync($"@{stock}/k")
            );
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var response = await sim.Nodes[sim.OwnerOf(stock)].CallAsync($"{stock}/a");
            Assert.Equal(InvocationStatus.Deadlock, response.Status);
            Assert.Contains(
                $"Deadlock: '{shop}/b' waits for the lock on 'k', which '{stock}/a' holds; "
                    + $"'{stock}/a' waits for '{shop}/b'.",
                response.Error,
                StringComparison.Ordinal
            );
            Assert.Equal(2, sim.Attempts.Select(attempt => attempt.Node).Distinct().Count());
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Two_locks_on_two_nodes_deadlock_only_when_taken_in_opposite_order(bool isOtherOrder)
    {
        var sim = new ClusterSim();
        var (stock, shop) = TwoOwners(sim);
        var (first, second) = ($"@{stock}/k", $"@{shop}/k");
        Add(stock, shop, "k", second);
        Add(shop, stock, isOtherOrder ? "k" : first, isOtherOrder ? first : "k");
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var calls = new[] { stock, shop }.Select(app =>
                sim.Nodes[sim.OwnerOf(app)].CallAsync($"{app}/f")
            );
            var responses = await Task.WhenAll(calls.ToList());
            var failed = responses.Where(response => !response.IsCompleted).ToList();
            Assert.Equal(isOtherOrder ? 1 : 0, failed.Count);
            Assert.All(
                failed,
                response => Assert.Equal(InvocationStatus.Deadlock, response.Status)
            );
        });

        void Add(string app, string other, params string[] keys) =>
            sim.App(app)
                .Function(
                    "f",
                    f => f.Post().Writes("k").Writes($"@{other}/k").Commit(CommitMode.Immediate),
                    async call =>
                    {
                        foreach (var key in keys)
                        {
                            await call.LockAsync(key);
                            await sim.Loop.DelayAsync(6);
                        }
                    }
                )
                .Share(other, "k", KeyOperations.Set);
    }

    [Fact]
    public void A_call_cycle_across_nodes_at_the_concurrency_limit_fails_as_a_deadlock()
    {
        var sim = new ClusterSim();
        var (stock, shop) = TwoOwners(sim);
        Add(stock, shop, concurrency: 1);
        Add(shop, stock, concurrency: 2);
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var response = await sim.Nodes[sim.OwnerOf(stock)].CallAsync($"{stock}/f");
            Assert.Equal(InvocationStatus.Deadlock, response.Status);
            Assert.Contains(
                $"Deadlock: '{shop}/f' waits to call '{stock}/f', which has a concurrency of 1.",
                response.Error,
                StringComparison.Ordinal
            );
        });

        void Add(string app, string other, int concurrency) =>
            sim.App(app)
                .Answers(
                    "f",
                    f => f.Post().Calls($"{other}/f").Rpc().Writes("k").Concurrency(concurrency),
                    async call => await call.CallAsync($"{other}/f")
                );
    }

    [Fact]
    public void The_wait_reason_names_the_called_function_and_its_node()
    {
        var sim = new ClusterSim();
        var (stock, shop) = TwoOwners(sim);
        var texts = new List<string>();
        sim.App(stock)
            .Answers(
                "a",
                f => f.Post().Calls($"{shop}/b"),
                async call =>
                {
                    var response = call.CallAsync($"{shop}/b");
                    await sim.Loop.DelayAsync(1);
                    texts.Add(call.Invocation.WaitReasonText);
                    await response;
                    texts.Add(call.Invocation.WaitReasonText);
                    return await response;
                }
            );
        sim.App(shop)
            .Function("b", f => f.Rpc().Reads("k").Writes("k"), _ => sim.Loop.DelayAsync(2));
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await sim.Nodes[sim.OwnerOf(stock)].CallAsync($"{stock}/a");
            var node = sim.OwnerOf(shop);
            Assert.Equal(
                [$" '{stock}/a' waits for '{shop}/b', which runs on node {node}.", ""],
                texts
            );
        });
    }

    /// <summary>Returns two apps that are owned by different nodes.</summary>
    private static (string Stock, string Shop) TwoOwners(ClusterSim sim)
    {
        var home = sim.OwnerOf("stock");
        var shops = Enumerable.Range(0, 100).Select(i => $"shop-{i}");
        return ("stock", shops.First(shop => sim.OwnerOf(shop) != home));
    }

    private void AddTwoLocks(string function, string first, string second) =>
        _sim.Apps[0]
            .Function(
                function,
                f => f.Post().Writes("k_{}"),
                async call =>
                {
                    await call.LockAsync(first);
                    await _sim.DelayAsync(100);
                    await call.LockAsync(second);
                }
            );

    /// <summary>Calls a function with a long timeout. The call must end much earlier.</summary>
    private async Task<InvocationResult> SoonAsync(SimNode node, string function)
    {
        var began = _sim.Time.GetTimestamp();
        var response = await node.CallAsync(function);
        var took = _sim.Time.GetElapsedTime(began);
        Assert.InRange(took, TimeSpan.Zero, 3 * DeadlockDetector.CheckInterval);
        return response;
    }

    private void Tell(Func<SimNode, Task> story) =>
        _sim.Run(async () => await story(await _sim.BootAsync()));
}
