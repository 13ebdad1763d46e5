using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Functions;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Timers;

namespace Waverless.EndToEnd.Guides;

/// <summary>The code of docs/guides/failures.md and docs/guides/events.md.</summary>
public sealed class FailuresGuide
{
    private bool _isFixed;

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter, LogId.FunctionThrew)]
    public async Task Dead_letters_are_replayed_after_the_fix()
    {
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless
                .AddFunction(
                    "shop/mail",
                    MailAsync,
                    f => f.OnSet("order_{}").Writes("mailed_{}").Retry(attempts: 1)
                )
                .AddFunction("shop/rest", () => { }, Configure)
        );
        await host.Store("shop").SetTextAsync("order_1", "tea");
        await host.DeadLettersAsync("shop", 1);
        var deadLetters = host.Services.GetRequiredService<IDeadLetters>();

        var page = await deadLetters.ListAsync(new() { App = "shop", Error = ErrorClass.Failed });
        foreach (var letter in page.Letters)
        {
            Assert.Equal("order_1", $"{letter.Key}");
        }

        _isFixed = true;
        await deadLetters.ReplayAllAsync(new() { App = "shop", Function = "mail" });

        Assert.Single(page.Letters);
        Assert.Equal("sent", await host.TextAsync("shop", "mailed_1"));
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter, LogId.FunctionThrew)]
    public async Task A_function_handles_the_failures_of_another()
    {
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless.AddFailuresGuideOfficeFunctions()
        );
        await host.Store("office").SetTextAsync("order_1", "tea");

        Assert.Equal(
            "office/mail: The mail server is gone.",
            (await host.TextAsync("office", "alert_order_1")).Replace(
                "Failed: 'office/mail' threw InvalidOperationException: ",
                "",
                StringComparison.Ordinal
            )
        );
    }

    [Fact]
    public async Task A_function_cleans_up_after_its_timeout()
    {
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless.AddFunction(
                "shop/pay",
                PayAsync,
                f =>
                    f.OnSet("pay_{}")
                        .Writes("state_{}")
                        .Timeout(TimeSpan.FromMilliseconds(50))
                        .AcceptPartialWork()
            )
        );
        await host.Store("shop").SetTextAsync("pay_1", "");
        Assert.Equal("cancelled", await host.TextAsync("shop", "state_1"));
    }

    [Fact]
    public async Task A_timer_for_the_former_name_of_a_function_runs_the_renamed_function()
    {
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless.AddFailuresGuideOfficeFunctions()
        );
        var timers = host.Services.GetRequiredKeyedService<ITimers>("office");
        var soon = FunctionTimer.Once(DateTimeOffset.UtcNow.AddMilliseconds(20));
        var set = await timers.SetAsync(new NamedTimer("remind-1", "reminder", soon));
        Assert.True(set.IsCommitted, set.Reason);
        Assert.Equal("yes", await host.TextAsync("office", "reminded"));
    }

    [Functions("office")]
    public static class OfficeFunctions
    {
        [KvTrigger("order_{}"), Retry(Attempts = 1)]
        public static void Mail() =>
            throw new InvalidOperationException("The mail server is gone.");

        [OnDeadLetter("mail"), Writes("alert_{*}")]
        public static async Task AlertAsync(FunctionContext context)
        {
            var failed = context.GetFailedEvent();
            await context.SetTextAsync(
                $"alert_{failed.Key}",
                $"{failed.Function}: {failed.Reason}"
            );
        }

        [QueueTrigger, Writes("reminded"), Function(FormerNames = ["reminder"])]
        public static async Task RemindAsync(FunctionContext context) =>
            await context.SetTextAsync("reminded", "yes");
    }

    static async Task PayAsync(FunctionContext context)
    {
        try
        {
            await ChargeAsync(context.CancellationToken);
            await context.SetTextAsync("state_1", "paid");
        }
        catch (OperationCanceledException)
        {
            await context.SetTextAsync("state_1", "cancelled");
        }
    }

    static Task ChargeAsync(CancellationToken ct) => Task.Delay(Timeout.Infinite, ct);

    [Fact]
    public async Task A_batch_function_processes_every_event()
    {
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless.AddFailuresGuideCatalogFunctions()
        );
        await host.Store("catalog")
            .CommitAsync(new KvBatch().Set("order_1", ""u8).Set("order_2", ""u8));
        Assert.Equal("indexed", await host.TextAsync("catalog", "index_1"));
        Assert.Equal("indexed", await host.TextAsync("catalog", "index_2"));
    }

    [Functions("catalog")]
    public static class CatalogFunctions
    {
        [KvTrigger("order_{}"), Writes("index_{}"), Batch(100, 20)]
        public static async Task IndexAsync(
            IReadOnlyList<FunctionEvent> events,
            FunctionContext context
        )
        {
            await context.ForEachAsync(async item =>
                await context.SetTextAsync($"index_{item.Key.ToString()![6..]}", "indexed")
            );
        }
    }

    private static void Configure(FunctionBuilder f) =>
        f.Rpc()
            .Retry(attempts: 8, first: TimeSpan.FromSeconds(1))
            .RetryOn(ErrorClass.TimedOut, attempts: 3);

    private async Task MailAsync(FunctionContext context)
    {
        if (!_isFixed)
        {
            throw new InvalidOperationException("The mail server is gone.");
        }

        await context.SetTextAsync("mailed_1", "sent");
    }
}
