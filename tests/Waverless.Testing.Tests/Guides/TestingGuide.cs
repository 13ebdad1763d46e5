using System.Net.Http.Json;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Shop;
using Waverless.Kv;

namespace Waverless.Testing.Guides;

/// <summary>The code of docs/guides/testing.md.</summary>
public sealed class TestingGuide
{
    [Fact]
    public async Task An_order_is_confirmed_by_mail()
    {
        await using var host = await WaverlessTestHost.StartAsync<Program>();

        await host.Invoke("shop/order", new Order("1", "tea", "ann@example.org"));
        await host.RunUntilIdleAsync();

        var mail = Assert.Single(host.Invocations.Of("shop/mail"));
        Assert.Equal("ann@example.org", mail.Read<Mail>()!.To);
    }

    [Fact]
    public Task Existing_suites_reset_their_hosts_in_parallel() =>
        Task.WhenAll(
            Enumerable
                .Range(0, 2)
                .Select(async _ =>
                {
                    await using var factory =
                        new WebApplicationFactory<Program>().WithWebHostBuilder(builder =>
                        {
                            builder.ConfigureTestServices(services =>
                                services.AddWaverlessIntegrationTesting()
                            );
                        });
                    using var client = factory.CreateClient();
                    var host = factory.Services.GetWaverlessTestHost();
                    Assert.Same(
                        TimeProvider.System,
                        factory.Services.GetRequiredService<TimeProvider>()
                    );

                    for (var test = 0; test < 2; test++)
                    {
                        await factory.Services.GetWaverlessTestHost().ResetAsync();
                        Assert.Null(await host.Store("shop").GetTextAsync("open_1"));
                        using var response = await client.PostAsJsonAsync(
                            "/shop/order",
                            new Order("1", "tea", "ann")
                        );
                        await host.RunUntilIdleAsync();
                        Assert.Single(host.Invocations.Of("shop/mail"));
                    }
                })
        );

    [Fact]
    public async Task A_typed_client_calls_functions()
    {
        await using var host = await WaverlessTestHost.StartAsync<Program>();
        var order = new Order("1", "tea", "ann@example.org");

        await host.GetClient<ShopClient>().OrderAsync(order);

        Assert.NotNull(await host.Store("shop").GetTextAsync("open_1"));
    }

    [Fact]
    public async Task An_unpaid_order_expires()
    {
        await using var host = await WaverlessTestHost.StartAsync<Program>();
        await host.Invoke("shop/order", new Order("1", "tea", "ann@example.org"));

        await host.AdvanceAsync(TimeSpan.FromDays(3));

        Assert.Null(await host.Store("shop").GetTextAsync("open_1"));
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.FunctionThrew)]
    public async Task A_mail_is_sent_again_when_the_mail_server_is_back()
    {
        var mails = new BrokenMailServer { Failures = 2 };
        await using var host = await WaverlessTestHost.StartAsync<Program>(services =>
            services.AddSingleton<IMailServer>(mails)
        );
        await host.Invoke("shop/order", new Order("1", "tea", "ann@example.org"));

        await host.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(2, host.FailedInvocations.Of("shop/mail").Count);
        Assert.Equal(3, Assert.Single(host.Invocations.Of("shop/mail")).Attempt);
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter, LogId.FunctionThrew)]
    public async Task A_mail_that_cannot_be_sent_becomes_a_dead_letter()
    {
        var mails = new BrokenMailServer { Failures = int.MaxValue };
        await using var host = await WaverlessTestHost.StartAsync<Program>(services =>
            services.AddSingleton<IMailServer>(mails)
        );
        await host.Invoke("shop/order", new Order("1", "tea", "ann@example.org"));

        var failure = await Assert.ThrowsAsync<FailedEventsException>(() =>
            host.AdvanceAsync(TimeSpan.FromDays(1))
        );
        Assert.Equal("mail", Assert.Single(failure.DeadLetters).Function.Function);
    }

    [Fact]
    public async Task A_mail_can_be_sent_twice_if_the_node_crashes()
    {
        var mails = new BrokenMailServer { Failures = 0 };
        await using var host = await WaverlessTestHost.StartAsync<Program>(services =>
            services.AddSingleton<IMailServer>(mails)
        );
        host.Faults.CrashBeforeCommit("shop/mail");

        await host.Invoke("shop/order", new Order("1", "tea", "ann@example.org"));
        await host.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(2, mails.Calls);
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed)]
    public async Task Orders_survive_random_failures()
    {
        await TestFaults.RepeatAsync(
            runs: 20,
            async seed =>
            {
                await using var host = await WaverlessTestHost.StartAsync<Program>();
                host.Faults.Randomize(seed);

                await host.Invoke("shop/order", new Order("1", "tea", "ann@example.org"));
                await host.AdvanceAsync(TimeSpan.FromHours(1));

                Assert.Single(host.Invocations.Of("shop/mail"));
            }
        );
    }

    [Fact]
    public async Task A_test_host_can_add_functions_without_a_program()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddFunction("text/upper", (string text) => text.ToUpperInvariant())
        );

        var response = await host.Invoke("text/upper", "tea");
        Assert.Equal("TEA", response.Text);
    }

    [Fact]
    public async Task A_web_application_factory_can_be_used()
    {
        await using var factory = new WebApplicationFactory<Program>().WithWebHostBuilder(web =>
            web.ConfigureTestServices(services => services.AddWaverlessTesting())
        );
        using var client = factory.CreateClient();
        var host = factory.Services.GetWaverlessTestHost();

        await client.PostAsJsonAsync("/shop/order", new Order("1", "tea", "ann@example.org"));
        await host.RunUntilIdleAsync();

        Assert.Single(host.Invocations.Of("shop/mail"));
    }

    [Fact]
    public async Task The_settings_of_a_test_can_be_changed()
    {
        await using var host = await WaverlessTestHost.StartAsync<Program>(services =>
            services.AddWaverlessTesting(options =>
                options.StartTime = new DateTimeOffset(2027, 12, 24, 18, 0, 0, TimeSpan.Zero)
            )
        );

        Assert.Equal(24, host.Time.GetUtcNow().Day);
    }

    private sealed class BrokenMailServer : IMailServer
    {
        private int _calls;

        public int Calls => _calls;

        public required int Failures { get; init; }

        public Task SendAsync(string to, string text) =>
            Interlocked.Increment(ref _calls) <= Failures
                ? throw new IOException("The mail server does not answer.")
                : Task.CompletedTask;
    }
}
