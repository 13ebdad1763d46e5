using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

public sealed class FailingCallTests : IAsyncDisposable
{
    private readonly HashSet<int> _repaired = [];
    private WaverlessTestHost _host = null!;
    private Store _store = null!;
    private int _attempts;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private IWorkflows Flows => _host.Services.GetRequiredService<IWorkflows>();

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    [Fact]
    [ExpectsLog(Faults.Functions)]
    public async Task A_call_is_reported_from_its_third_error_until_the_last_failing_call_ends()
    {
        await StartAsync(flow =>
            Task.WhenAll(flow.Call("bank/charge", 1), flow.Call("bank/charge", 2))
        );
        var first = await AfterAttemptsAsync(2);
        var healthy = await AfterAttemptsAsync(4);
        Assert.Null(healthy.FailingStep);
        Assert.Equal(first.Revision, healthy.Revision);

        Assert.Equal("bank/charge", (await AfterAttemptsAsync(6)).FailingStep);
        _repaired.Add(1);
        Assert.Equal("bank/charge", (await AfterAttemptsAsync(8)).FailingStep);
        _repaired.Add(2);

        Assert.True(
            await AfterAttemptsAsync(9) is { FailingStep: null, State: WorkflowState.Running }
        );
    }

    [Fact]
    [ExpectsLog(Faults.Functions)]
    public async Task A_termination_ends_the_report()
    {
        await StartAsync(flow => flow.Call("bank/charge", 1));
        Assert.Equal("bank/charge", (await AfterAttemptsAsync(3)).FailingStep);

        await Flows.TerminateAsync("shop/pay", "one", ct: Ct);

        Assert.True(await AfterAttemptsAsync(3) is { FailingStep: null, Ranges: null });
    }

    [Theory]
    [InlineData("bank/charge", 1)]
    [InlineData("bank/slow", 100)]
    [ExpectsLog(Faults.Functions)]
    public async Task The_status_keeps_a_limited_number_of_ranges(string between, int ranges)
    {
        await StartAsync(flow =>
            Task.WhenAll(
                Enumerable
                    .Range(0, 201)
                    .Select(n => flow.Call(n % 2 == 0 ? "bank/charge" : between, n))
            )
        );

        var status = await AfterAttemptsAsync(3 * (ranges == 1 ? 201 : 101));

        Assert.Equal(ranges, status.Ranges);
    }

    private async Task<Status> AfterAttemptsAsync(int attempts)
    {
        await _host.RunUntilIdleAsync(Ct);
        while (_attempts < attempts)
        {
            await _host.AdvanceAsync(TimeSpan.FromSeconds(1), Ct);
        }

        Assert.Equal(attempts, _attempts);
        var page = await _store.ScanAsync(
            new("shop", 0),
            KvRange.Prefix("workflow/"),
            new(0, KeyArea.System),
            Ct
        );
        var entry = page.Entries.Single();
        var json = JsonNode.Parse(entry.Value.Span)!;
        return new(
            (WorkflowState)(int)json["state"]!,
            (string?)json["failing"],
            json["failingCalls"]?.AsArray().Count / 2,
            entry.Number
        );
    }

    private async Task StartAsync(Func<WorkflowContext, Task> calls)
    {
        _host = await WaverlessTestHost.StartAsync(
            w =>
                w.DecorateStorage((inner, _) => _store = new(inner))
                    .AddFunction(
                        "bank/charge",
                        (int n) => Charge(n),
                        f =>
                            f.OnMessage()
                                .Retry(
                                    9,
                                    TimeSpan.FromSeconds(2),
                                    TimeSpan.FromSeconds(2),
                                    RetryJitter.None
                                )
                    )
                    .AddFunction(
                        "bank/slow",
                        void (int _) => throw new IOException("Closed."),
                        f => f.OnMessage().Retry(9, TimeSpan.FromHours(1), TimeSpan.FromHours(1))
                    )
                    .AddWorkflow(
                        "shop/pay",
                        async (WorkflowContext flow, int _) =>
                        {
                            await calls(flow);
                            await flow.WaitForEvent("never");
                        }
                    ),
            Ct
        );
        await Flows.StartAsync("shop/pay", 1, new() { Id = "one" }, Ct);
    }

    private void Charge(int n)
    {
        Interlocked.Increment(ref _attempts);
        if (!_repaired.Contains(n))
        {
            throw new IOException("The bank is down.");
        }
    }

    private sealed class Store(IStorageEngine inner) : DelegatingStorageEngine(inner);

    private sealed record Status(
        WorkflowState State,
        string? FailingStep,
        int? Ranges,
        ulong Revision
    );
}
