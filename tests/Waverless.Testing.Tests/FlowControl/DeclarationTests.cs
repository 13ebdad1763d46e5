using Microsoft.Extensions.DependencyInjection;
using Waverless.Functions;
using Waverless.Kv;

namespace Waverless.Testing.Flow;

/// <summary>Attributes of delegates in a running host.</summary>
public sealed class DeclarationTests
{
    [Fact]
    public async Task A_timer_on_a_lambda_fires()
    {
        var runs = 0;
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction("a/tick", [Timer("1h")] () => ++runs)
        );

        await host.AdvanceAsync(TimeSpan.FromMinutes(190));

        Assert.Equal(3, runs);
    }

    [Fact]
    public async Task An_invalid_attribute_stops_the_start()
    {
        var refusal = await Assert.ThrowsAsync<ArgumentException>(() =>
            WaverlessTestHost.StartAsync(w => w.AddFunction("a/f", [Function("g")] () => 1))
        );

        Assert.Contains("'a/f' cannot be added. [Function] names it 'g'", refusal.Message);
    }

    [Theory]
    [InlineData(null, 3)]
    [InlineData(2, 2)]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter)]
    public async Task Retry_values_merge_from_the_builder_the_attribute_and_the_app(
        int? own,
        int expected
    )
    {
        var runs = 0;
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.ConfigureApp("a", app => app.Defaults(f => f.Retry(attempts: 3)))
                .AddFunction(
                    "a/f",
                    [QueueTrigger, Retry(FirstMs = 5_000)]
                    void () => throw new IOException($"{++runs}"),
                    f => f.Retry(own)
                )
        );

        await host.Store("a").EnqueueTextAsync("f", "");

        await Assert.ThrowsAsync<FailedEventsException>(() =>
            host.AdvanceAsync(TimeSpan.FromHours(1))
        );
        Assert.Equal(expected, runs);
    }
}
