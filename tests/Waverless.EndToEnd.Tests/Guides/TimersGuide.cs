using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Timers;

namespace Waverless.EndToEnd.Guides;

/// <summary>The code of docs/guides/timers.md.</summary>
public sealed class TimersGuide
{
    [Fact]
    public async Task Timers_are_declared_and_set()
    {
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless
                .AddFunction("shop/invoice", InvoiceAsync, Declare)
                .AddFunction("shop/remind", RemindAsync, f => f.Rpc().Writes("reminded_{}"))
                .AddFunction("shop/book", BookAsync, f => f.Rpc().Writes("appointment_{}"))
                .AddFunction("shop/cancel", CancelAsync, f => f.Rpc().Deletes("appointment_{}"))
        );
        var store = host.Store("shop");
        var invoker = host.Services.GetRequiredService<IFunctionInvoker>();

        // Or injected: [FromKeyedServices("shop")] ITimers timers
        var timers = host.Services.GetRequiredKeyedService<ITimers>("shop");
        await timers.SetAsync(
            new NamedTimer(
                "remind-17",
                "remind",
                FunctionTimer.Once(DateTimeOffset.UtcNow.AddDays(3))
            ).WithText("order 17")
        );
        foreach (var state in await timers.ListAsync())
        {
            Assert.Equal(state.Timer.Name == "invoice", state.IsDeclared);
            Assert.True(state.Next > DateTimeOffset.UtcNow);
        }

        await timers.DeleteAsync("remind-17");

        // Together with data.
        var reminder = new NamedTimer(
            "remind-18",
            "remind",
            FunctionTimer.Once(DateTimeOffset.UtcNow)
        );
        await store
            .CommitAsync(
                new KvBatch().Set("order_18", "tea"u8).SetTimer(reminder).DeleteTimer("cart-18")
            )
            .EnsureCommittedAsync();

        Assert.NotNull(await host.TextAsync("shop", "reminded_18"));
        Assert.Equal("invoice", Assert.Single(await timers.ListAsync()).Timer.Name);

        Assert.True((await invoker.InvokeAsync(new("shop/book"), default)).IsCompleted);
        Assert.Contains(await timers.ListAsync(), state => state.Timer.Name == "remind-7");
        Assert.True((await invoker.InvokeAsync(new("shop/cancel"), default)).IsCompleted);
        Assert.Single(await timers.ListAsync());
    }

    private static void Declare(FunctionBuilder f) =>
        f.Timer(
            FunctionTimer.ByCron("0 6 1 * *", "Europe/Berlin") with
            {
                Misfire = MisfirePolicy.All,
            }
        );

    private static Task InvoiceAsync(FunctionContext context) => Task.CompletedTask;

    // In functions: committed together with their writes.
    static async Task BookAsync(FunctionContext context)
    {
        await context.SetTextAsync("appointment_7", "anna");
        var time = new DateTimeOffset(2127, 1, 1, 9, 0, 0, TimeSpan.Zero);
        var reminder = new NamedTimer("remind-7", "remind", FunctionTimer.Once(time));
        await context.SetTimerAsync(reminder.WithText("appointment 7"));
    }

    static async Task CancelAsync(FunctionContext context)
    {
        await context.DeleteAsync("appointment_7");
        await context.DeleteTimerAsync("remind-7");
    }

    private static ValueTask RemindAsync(FunctionContext context) =>
        context.SetTextAsync("reminded_18", $"{context.Timer?.Scheduled}");
}
