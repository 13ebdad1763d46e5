using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Testing;

/// <summary>Calls, and waits until a host is idle.</summary>
public sealed class TestHostTests
{
    private sealed record Order(string Item, int Count);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_call_returns_the_response_and_is_recorded()
    {
        await using var host = await WaverlessTestHost.StartAsync(
            waverless => waverless.AddFunction("shop/double", (Order order) => order.Count * 2),
            Ct
        );

        Assert.Equal(4, await host.Invoke<int>("shop/double", new Order("tea", 2), Ct));

        var call = Assert.Single(host.Invocations.Of("shop/double"));
        Assert.Equal("tea", call.Read<Order>()!.Item);
        Assert.Equal("4", call.Result.Text);
        Assert.Equal(TriggerKind.Host, call.Trigger);
        Assert.Equal(host.Time.GetUtcNow(), call.Time);
    }

    [Fact]
    public async Task A_function_can_be_called_as_a_user()
    {
        await using var host = await WaverlessTestHost.StartAsync(
            waverless =>
                waverless.AddFunction(
                    "shop/greet",
                    (string text, ClaimsPrincipal user) => $"{text} {user.Identity?.Name}"
                ),
            Ct
        );
        var ann = new ClaimsPrincipal(new ClaimsIdentity([new(ClaimTypes.Name, "ann")], "test"));

        var greeting = await host.Invoke("shop/greet", ann, "hello", Ct);

        Assert.Equal("hello ann", greeting.Text);
        Assert.Equal("hello ", (await host.Invoke("shop/greet", "hello", Ct)).Text);
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task A_call_that_fails_throws()
    {
        await using var host = await WaverlessTestHost.StartAsync(
            waverless =>
                waverless.AddFunction("shop/fail", string () => throw new IOException("x")),
            Ct
        );

        var failure = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
            host.Invoke("shop/fail", ct: Ct)
        );

        Assert.Equal(InvocationStatus.Failed, failure.Status);
        Assert.Single(host.FailedInvocations.Of("shop/fail"));
        Assert.Empty(host.Invocations);
    }

    [Fact]
    public async Task RunUntilIdle_waits_for_a_message_chain_across_apps()
    {
        const int Links = 50;
        await using var host = await WaverlessTestHost.StartAsync(
            waverless =>
                waverless
                    .AddFunction(
                        "left/next",
                        (string n, FunctionContext c) => Pass("right/next", n, c),
                        Link("right/next")
                    )
                    .AddFunction(
                        "right/next",
                        (string n, FunctionContext c) => Pass("left/next", n, c),
                        Link("left/next")
                    ),
            Ct
        );

        await host.Invoke("left/next", $"{Links}", Ct);
        await host.RunUntilIdleAsync(Ct);

        Assert.Equal(Links + 1, host.Invocations.Count);
        Assert.Equal(Links, host.Messages.Count);
        Assert.Equal("0", host.Messages[^1].Text);

        static async Task Pass(string to, string links, FunctionContext context)
        {
            await Task.Yield();
            if (links != "0")
            {
                await context.EnqueueTextAsync(to, $"{int.Parse(links) - 1}");
            }
        }

        static Action<FunctionBuilder> Link(string to) => f => f.Rpc().OnMessage().Sends(to);
    }

    [Fact]
    public async Task Conflicting_calls_finish_without_advancing_the_clock()
    {
        const int Writers = 40;
        await using var host = await WaverlessTestHost.StartAsync(
            waverless =>
                waverless.AddFunction("shop/count", CountAsync, f => f.Reads("n").Writes("n")),
            Ct
        );

        await Task.WhenAll(
            Enumerable.Range(0, Writers).Select(_ => host.Invoke("shop/count", ct: Ct))
        );

        Assert.Equal($"{Writers}", await host.Store("shop").GetTextAsync("n", Ct));

        static async Task CountAsync(FunctionContext context)
        {
            var count = int.Parse(await context.GetTextAsync("n") ?? "0");
            await Task.Yield();
            await context.SetTextAsync("n", $"{count + 1}");
        }
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter, LogId.FunctionThrew)]
    public async Task A_dead_letter_makes_RunUntilIdle_throw_only_once()
    {
        await using var host = await WaverlessTestHost.StartAsync(
            waverless =>
                waverless.AddFunction(
                    "mail/send",
                    void (string text) => throw new IOException("no connection"),
                    f => f.OnMessage().Retry(attempts: 1)
                ),
            Ct
        );
        await host.Store("mail").EnqueueTextAsync("send", "hello", ct: Ct);

        var failure = await Assert.ThrowsAsync<FailedEventsException>(() =>
            host.RunUntilIdleAsync(Ct)
        );

        Assert.Contains("mail/send, attempt 1: ", failure.Message, StringComparison.Ordinal);
        Assert.Contains("no connection", failure.Message, StringComparison.Ordinal);
        Assert.Single(failure.DeadLetters);
        await host.RunUntilIdleAsync(Ct);
        Assert.Single((await host.DeadLetters.ListAsync(new DeadLetterQuery(), Ct)).Letters);
    }

    [Fact]
    public async Task A_test_host_timeout_names_the_running_function()
    {
        var never = new TaskCompletionSource();
        await using var host = await WaverlessTestHost.StartAsync(
            waverless =>
            {
                waverless.Services.Configure<WaverlessTestOptions>(options =>
                    options.Timeout = TimeSpan.FromMilliseconds(300)
                );
                waverless.AddFunction("shop/wait", () => never.Task, f => f.Rpc().OnMessage());
            },
            Ct
        );
        await host.Store("shop").EnqueueTextAsync("wait", "", ct: Ct);

        var idle = await Assert.ThrowsAsync<TimeoutException>(() => host.RunUntilIdleAsync(Ct));
        var call = await Assert.ThrowsAsync<TimeoutException>(() =>
            host.Invoke("shop/wait", ct: Ct)
        );

        Assert.Contains("running: shop/wait.", idle.Message, StringComparison.Ordinal);
        Assert.Contains("running: shop/wait (2).", call.Message, StringComparison.Ordinal);
        never.SetResult();
        await host.RunUntilIdleAsync(Ct);
    }

    [FullRunFact]
    public async Task A_host_stops_while_a_function_waits_for_the_clock()
    {
        var started = new TaskCompletionSource();
        var host = await WaverlessTestHost.StartAsync(
            waverless =>
                waverless.AddFunction(
                    "shop/sleep",
                    async (TimeProvider time, CancellationToken ct) =>
                    {
                        started.SetResult();
                        await Task.Delay(TimeSpan.FromDays(1), time, ct);
                    }
                ),
            Ct
        );
        var call = host.Invoke("shop/sleep", ct: Ct);
        await started.Task;

        await host.DisposeAsync();

        await Assert.ThrowsAsync<InvocationRefusedException>(() => call);
    }

    [Fact]
    public async Task Many_hosts_run_at_the_same_time()
    {
        await Task.WhenAll(
            Enumerable
                .Range(0, 20)
                .Select(async number =>
                {
                    await using var host = await WaverlessTestHost.StartAsync(
                        waverless => waverless.AddFunction("shop/number", () => number),
                        Ct
                    );
                    await host.AdvanceAsync(TimeSpan.FromHours(number), Ct);
                    Assert.Equal(number, await host.Invoke<int>("shop/number", ct: Ct));
                    Assert.Equal(number, host.Time.GetUtcNow().Hour);
                })
        );
    }
}
