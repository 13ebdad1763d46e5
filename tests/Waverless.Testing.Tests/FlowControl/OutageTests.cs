using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Testing.Workflows;

namespace Waverless.Testing.Flow;

[ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.CircuitOpened)]
public sealed class OutageTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private bool _isDown = true;

    [Fact]
    public async Task An_event_with_fewer_attempts_than_the_breaker_needs_survives()
    {
        await using var host = await StartAsync();
        await host.Store("app").EnqueueTextAsync("send", "good");

        await host.AdvanceAsync(10 * Minute);
        _isDown = false;
        await host.AdvanceAsync(5 * Minute);

        Assert.Single(host.Invocations);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    [ExpectsLog(LogId.DeadLetter)]
    public async Task An_event_that_always_fails_becomes_a_dead_letter_once_others_succeed(
        int failures
    )
    {
        _isDown = false;
        await using var host = await StartAsync(failures);
        await host.Store("app").EnqueueTextAsync("send", "poison");
        await host.AdvanceAsync(10 * Minute);

        await host.Store("app").EnqueueTextAsync("send", "good");

        await Assert.ThrowsAsync<FailedEventsException>(() => host.AdvanceAsync(5 * Minute));
        Assert.Single(host.Invocations);
    }

    [Fact]
    public async Task Events_that_always_fail_do_not_take_all_probes()
    {
        _isDown = false;
        await using var host = await StartAsync(failures: 1, minutes: 20, attempts: 5);
        for (var i = 0; i < 4; i++)
        {
            await host.Store("app").EnqueueTextAsync("send", "poison");
        }

        await host.AdvanceAsync(Minute);
        await host.Store("app").EnqueueTextAsync("send", "good");
        await host.AdvanceAsync(720 * Minute);

        Assert.Single(host.Invocations);
    }

    [Fact]
    [ExpectsLog(LogId.StepRetried)]
    public async Task A_step_survives()
    {
        await using var flow = await FlowHost.StartAsync(
            (context, _) =>
                context.Step(
                    "send",
                    () => Task.FromResult(Send("good")),
                    new() { Limits = [new("api")] }
                ),
            w => w.AddLimit("api", limit => limit.CircuitBreaker(5, Minute))
        );
        var id = await flow.BeginAsync();

        await flow.AdvanceAsync(10 * Minute);
        _isDown = false;
        await flow.AdvanceAsync(2 * Minute);

        Assert.Equal("\"good\"", await flow.ResultAsync(id));
    }

    private string Send(string text) =>
        _isDown || text == "poison" ? throw new IOException("No response.") : text;

    private Task<WaverlessTestHost> StartAsync(
        int failures = 5,
        int minutes = 1,
        int attempts = 2
    ) =>
        WaverlessTestHost.StartAsync(w =>
            w.AddLimit("api", limit => limit.CircuitBreaker(failures, minutes * Minute))
                .AddFunction(
                    "app/send",
                    (string text) => Send(text),
                    f => f.OnMessage().Limit("api").Retry(attempts: attempts)
                )
        );
}
