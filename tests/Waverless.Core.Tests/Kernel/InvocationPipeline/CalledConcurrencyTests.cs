using Waverless.Apps;
using Waverless.Permissions;
using Waverless.Simulation;

namespace Waverless.Invocations;

/// <summary>Concurrency limits of functions that other functions call.</summary>
public sealed class CalledConcurrencyTests
{
    private readonly Sim _sim = new();
    private int _running;
    private int _most;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void The_concurrency_limit_of_a_function_applies_to_nested_calls(int concurrency)
    {
        AddPrinter("shop", f => f.Post().Rpc().Concurrency(concurrency));
        AddCaller("shop");
        Tell(async node =>
        {
            await CallTenAsync(node);
            Assert.Equal(concurrency, _most);
        });
    }

    [Fact]
    public void The_concurrency_limit_of_an_app_applies_to_calls_from_other_apps()
    {
        AddPrinter("printers", f => f.Rpc());
        Limit(_sim.Apps[0], "print", 2);
        AddCaller("printers");
        Tell(async node =>
        {
            await CallTenAsync(node);
            Assert.Equal(2, _most);
        });
    }

    [Fact]
    public void A_nested_call_in_the_same_app_shares_the_app_concurrency_slot_of_its_caller()
    {
        AddPrinter("shop", f => f.Rpc());
        AddCaller("shop");
        Limit(_sim.Apps[0], "print", 1);
        Limit(_sim.Apps[0], "order", 1);
        Tell(async node =>
        {
            await CallTenAsync(node);
            Assert.Equal(1, _most);
        });
    }

    [Fact]
    public void A_nested_call_that_times_out_in_the_queue_reports_the_concurrency_limit()
    {
        AddPrinter("shop", f => f.Post().Rpc().Concurrency(1), milliseconds: 5_000);
        AddCaller("shop");
        Tell(async node =>
        {
            var printing = node.CallAsync("shop/print").AsTask();
            var late = await node.CallAsync("shop/order", timeout: TimeSpan.FromSeconds(2));

            Assert.Equal(InvocationStatus.TimedOut, late.Status);
            Assert.Contains("'shop/print'", late.Error, StringComparison.Ordinal);
            Assert.Contains("concurrency of 1", late.Error, StringComparison.Ordinal);
            Assert.True((await printing).IsCompleted);
            Assert.Equal(0, node.Node.Catalog.Current.Apps["shop"].Functions["print"].Gate.Active);
        });
    }

    /// <summary>Sets the limit of an app and of a function without keys.</summary>
    private static void Limit(TestApp app, string function, int concurrency)
    {
        app.Limits = FunctionLimits.Default with { Concurrency = concurrency };
        app.With(function, manifest => manifest with { Limits = app.Limits });
    }

    private void AddPrinter(
        string app,
        Action<Runtime.Managed.FunctionBuilder> declare,
        int milliseconds = 200
    ) =>
        _sim.App(app)
            .Function(
                "print",
                declare,
                async _ =>
                {
                    _most = Math.Max(_most, ++_running);
                    await _sim.DelayAsync(milliseconds);
                    _running--;
                }
            );

    private void AddCaller(string app) =>
        (_sim.Apps.Find(known => known.Name == "shop") ?? _sim.App("shop")).Answers(
            "order",
            f => f.Post().Calls($"{app}/print"),
            async call => await call.CallAsync($"{app}/print")
        );

    private static async Task CallTenAsync(SimNode node)
    {
        var calls = Enumerable.Range(0, 10).Select(_ => node.CallAsync("shop/order").AsTask());
        Assert.All(await Task.WhenAll(calls), one => Assert.True(one.IsCompleted, one.Error));
    }

    private void Tell(Func<SimNode, Task> story) =>
        _sim.Run(async () => await story(await _sim.BootAsync()));
}
