using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Testing.Flow;

public sealed class RetryLaterTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly ConcurrentQueue<string> _runs = [];

    [Theory]
    [InlineData("message")]
    [InlineData("key")]
    [InlineData("timer")]
    [InlineData("job")]
    [InlineData("nested")]
    [InlineData("aggregate")]
    public async Task An_event_is_rolled_back_and_runs_again_without_an_attempt(string kind)
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
        {
            w.AddFunction("app/busy", string () => throw new RetryLaterException(Minute));
            w.AddFunction(
                "app/run",
                async (FunctionContext context) =>
                {
                    _runs.Enqueue(kind);
                    await context.SetAsync($"out_{_runs.Count}", new byte[1]);
                    if (_runs.Count > 3)
                    {
                        return;
                    }

                    if (kind == "nested")
                    {
                        (await context.CallAsync("app/busy")).ReadJson<string>();
                    }

                    var later = new RetryLaterException(Minute);
                    throw kind == "aggregate"
                        ? new AggregateException(
                            new RetryLaterException(TimeSpan.Zero),
                            new AggregateException(later)
                        )
                        : later;
                },
                f => f.OnMessage().OnSet("in").Timer("1h").Writes("out_{}").Retry(attempts: 1)
            );
        });
        var store = host.Store("app");
        await (
            kind switch
            {
                "key" => store.SetAsync("in", new byte[1]).AsTask(),
                "timer" => host.AdvanceAsync(60 * Minute),
                "job" => host
                    .Services.GetRequiredService<IJobs>()
                    .EnqueueTextAsync("app/run", "")
                    .AsTask(),
                _ => store.EnqueueTextAsync("run", "").AsTask(),
            }
        );

        await host.AdvanceAsync(2.5 * Minute);
        Assert.Equal(3, _runs.Count);
        await host.AdvanceAsync(Minute);

        Assert.Equal(1, Assert.Single(host.Invocations).Attempt);
        Assert.Empty(host.FailedInvocations);
        Assert.Null(await store.GetAsync("out_1"));
        Assert.NotNull(await store.GetAsync("out_4"));
    }

    [Theory]
    [InlineData(1, true, "a b b c")]
    [InlineData(3, true, "a b b c")]
    [InlineData(3, false, "a b a b c")]
    public async Task Events_keep_their_order(int batch, bool isForEach, string expected)
    {
        void Handle(FunctionEvent item)
        {
            _runs.Enqueue(Encoding.UTF8.GetString(item.Payload.Span));
            if (_runs.Count == 2)
            {
                throw new RetryLaterException(Minute);
            }
        }

        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                "app/run",
                async (FunctionContext context, IReadOnlyList<FunctionEvent> events) =>
                {
                    if (isForEach)
                    {
                        await context.ForEachAsync(item =>
                        {
                            Handle(item);
                            return default;
                        });
                    }
                    else
                    {
                        events.ToList().ForEach(Handle);
                    }
                },
                f => f.OnMessage().Batch(batch, TimeSpan.FromSeconds(1)).Retry(attempts: 1)
            )
        );
        foreach (var text in "a b c".Split(' '))
        {
            await host.Store("app").EnqueueTextAsync("run", text, new() { OrderingKey = "k" });
        }

        await host.AdvanceAsync(Minute / 2);
        Assert.Equal(["a", "b"], _runs);
        await host.AdvanceAsync(Minute);
        Assert.Equal(expected, string.Join(' ', _runs));
        Assert.Equal(3, host.Messages.Count);
    }

    [Fact]
    public async Task Delays_are_brought_into_range()
    {
        RetryLaterException? thrown = null;
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction("app/run", string () => throw thrown!)
        );
        (RetryLaterException, double)[] cases =
        [
            (new(TimeSpan.Zero), 0.1),
            (new(TimeSpan.MinValue), 0.1),
            (new(TimeSpan.MaxValue), 86_400),
            (new(DateTimeOffset.MinValue), 0.1),
            (new(DateTimeOffset.MaxValue), 86_400),
            (new(retryAfter: null), 1),
            (new(retryAfter: new(host.Time.GetUtcNow() + Minute)), 60),
        ];
        foreach (var (later, seconds) in cases)
        {
            thrown = later;
            var refused = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
                host.Invoke("app/run")
            );
            Assert.Equal(TimeSpan.FromSeconds(seconds), refused.RetryAfter);
        }
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task A_later_retry_does_not_hide_another_exception()
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                "app/run",
                string () =>
                    throw new AggregateException(new RetryLaterException(Minute), new IOException())
            )
        );

        var refused = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
            host.Invoke("app/run")
        );

        Assert.Equal(InvocationStatus.Failed, refused.Status);
    }
}
