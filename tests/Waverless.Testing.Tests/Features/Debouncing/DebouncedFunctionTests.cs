using Microsoft.Extensions.DependencyInjection;
using Waverless.Functions;
using Waverless.Kv;
using Waverless.Runtime.Managed;

namespace Waverless.Testing;

/// <summary>Debounce together with delegates and named limits.</summary>
public sealed class DebouncedFunctionTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public async Task The_attribute_of_a_lambda_debounces_its_key_trigger()
    {
        await using var host = await StartAsync(f => f.OnSet("k"));

        await host.Store("app").SetTextAsync("k", "a");
        await host.Store("app").SetTextAsync("k", "b");
        await host.RunUntilIdleAsync();
        Assert.Empty(host.Invocations);

        await host.AdvanceAsync(Second);
        Assert.Single(host.Invocations);
    }

    [Fact]
    public async Task A_debounced_function_that_takes_messages_stops_the_start()
    {
        var only = await Assert.ThrowsAnyAsync<ArgumentException>(() =>
            StartAsync(f => f.OnMessage())
        );
        var also = await Assert.ThrowsAnyAsync<ArgumentException>(() =>
            StartAsync(f => f.OnMessage().OnSet("k"))
        );

        Assert.Contains("options of each message", only.Message);
        Assert.Contains("a second function", also.Message);
    }

    [Fact]
    public async Task Messages_that_wait_for_a_limit_are_merged_and_cost_one_run()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddLimit("api", limit => limit.Rate(1, 10 * Second))
                .AddFunction("app/f", (string text) => text, f => f.OnMessage().Limit("api"))
        );
        var options = new MessageOptions { Debounce = Debounce.AtMostOneWaiting("k") };

        for (var i = 0; i < 6; i++)
        {
            await host.Store("app").EnqueueTextAsync("f", $"{i}", options);
            await host.AdvanceAsync(3 * Second);
        }

        await host.AdvanceAsync(60 * Second);
        Assert.Equal(["0", "3", "5"], host.Invocations.Select(call => call.Result.Text));
    }

    private static Task<WaverlessTestHost> StartAsync(Action<FunctionBuilder> configure) =>
        WaverlessTestHost.StartAsync(waverless =>
            waverless.AddFunction("app/f", [Debounce(1_000, 5_000)] () => { }, configure)
        );
}
