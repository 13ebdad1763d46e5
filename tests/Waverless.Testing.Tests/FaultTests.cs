using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Testing;

/// <summary>Failures that a test plans.</summary>
public sealed class FaultTests
{
    private int _mails;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private Task<WaverlessTestHost> StartAsync() =>
        WaverlessTestHost.StartAsync(
            waverless =>
                waverless
                    .AddFunction(
                        "shop/order",
                        async (FunctionContext context, string item) =>
                        {
                            await context.SetTextAsync("order", item);
                            await context.EnqueueTextAsync("mail", item);
                        },
                        f => f.Post().Writes("order").Sends("mail")
                    )
                    .AddFunction(
                        "shop/mail",
                        async (FunctionContext context, string item) =>
                        {
                            _mails++;
                            await context.SetTextAsync($"sent_{item}", item);
                        },
                        f => f.OnMessage().Writes("sent_{}")
                    ),
            Ct
        );

    [Fact]
    [ExpectsLog(LogId.EventFailed)]
    public async Task A_function_whose_node_crashes_runs_again()
    {
        await using var host = await StartAsync();
        host.Faults.CrashBeforeCommit("shop/mail");
        host.Faults.Fail("shop/mail");
        await host.Invoke("shop/order", "tea", Ct);
        await host.RunUntilIdleAsync(Ct);
        Assert.Null(await host.Store("shop").GetTextAsync("sent_tea"));

        await host.AdvanceAsync(TimeSpan.FromMinutes(1), Ct);

        Assert.Equal("tea", await host.Store("shop").GetTextAsync("sent_tea"));
        Assert.Equal(2, _mails);
        Assert.Single(host.Invocations.Of("shop/mail"));
    }

    [Fact]
    public async Task A_call_can_take_effect_although_the_caller_gets_an_error()
    {
        await using var host = await StartAsync();
        host.Faults.CrashAfterCommit("shop/order");
        host.Faults.CrashAfterCommit("shop/mail");

        var error = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
            host.Invoke("shop/order", "tea", Ct)
        );
        await host.AdvanceAsync(TimeSpan.FromMinutes(1), Ct);

        Assert.Equal(InvocationStatus.Unavailable, error.Status);
        Assert.Equal("tea", await host.Store("shop").GetTextAsync("order"));
        Assert.Equal(1, _mails);
    }

    [Fact]
    public async Task Nothing_is_written_while_the_disk_is_full()
    {
        await using var host = await StartAsync();
        host.Faults.IsDiskFull = true;
        var error = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
            host.Invoke("shop/order", "tea", Ct)
        );
        Assert.Equal(InvocationStatus.StorageFull, error.Status);

        host.Faults.IsDiskFull = false;
        await host.Invoke("shop/order", "tea", Ct);
        await host.RunUntilIdleAsync(Ct);

        Assert.Equal(1, _mails);
    }

    [Fact]
    public async Task A_failure_under_random_faults_is_reproduced_by_its_seed()
    {
        // The mail is sent twice if the node crashes before the commit.
        var failure = await Assert.ThrowsAsync<FaultTestException>(() =>
            TestFaults.RepeatAsync(runs: 100, CheckAsync)
        );

        Assert.Contains(
            $"{TestFaults.SeedVariable}={failure.Seed}",
            failure.Message,
            StringComparison.Ordinal
        );
        await Assert.ThrowsAnyAsync<Xunit.Sdk.XunitException>(() => CheckAsync(failure.Seed));
    }

    private async Task CheckAsync(int seed)
    {
        _mails = 0;
        await using var host = await StartAsync();
        host.Faults.Randomize(seed);
        await host.Invoke("shop/order", "tea", Ct);
        await host.AdvanceAsync(TimeSpan.FromHours(1), Ct);

        Assert.Equal("tea", await host.Store("shop").GetTextAsync("sent_tea"));
        Assert.Equal(1, _mails);
    }
}
