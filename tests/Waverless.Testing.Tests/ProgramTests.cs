using System.Net.Http.Json;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Shop;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Testing;

/// <summary>Applications with an entry point.</summary>
public sealed class ProgramTests
{
    private static readonly Order Tea = new("1", "tea", "ann@example.org");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_program_runs_with_the_services_that_the_test_replaces()
    {
        var mails = new Mails();
        await using var host = await WaverlessTestHost.StartAsync<ShopFunctions>(
            services => services.AddSingleton<IMailServer>(mails),
            Ct
        );

        await host.Invoke("shop/order", Tea, Ct);
        await host.RunUntilIdleAsync(Ct);

        Assert.Equal(["ann@example.org: Please pay for tea."], mails.Sent);
        Assert.Equal(TriggerKind.Message, Assert.Single(host.Invocations.Of("shop/mail")).Trigger);
        await host.AdvanceAsync(TimeSpan.FromDays(3), Ct);
        Assert.Null(await host.Store("shop").GetTextAsync("open_1", Ct));
    }

    [Fact]
    public async Task A_web_application_factory_uses_the_same_clock_and_records()
    {
        var mails = new Mails();
        await using var factory = new WebApplicationFactory<ShopFunctions>().WithWebHostBuilder(
            builder =>
                builder.ConfigureTestServices(services =>
                    services.AddSingleton<IMailServer>(mails).AddWaverlessTesting()
                )
        );

        using var response = await factory.CreateClient().PostAsJsonAsync("/shop/order", Tea, Ct);
        response.EnsureSuccessStatusCode();
        await using var host = factory.Services.GetWaverlessTestHost();
        await host.RunUntilIdleAsync(Ct);

        Assert.Equal(["ann@example.org: Please pay for tea."], mails.Sent);
        Assert.Equal(TriggerKind.Http, Assert.Single(host.Invocations.Of("shop/order")).Trigger);
    }

    [Fact]
    public async Task A_project_without_a_program_is_rejected()
    {
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            WaverlessTestHost.StartAsync<InvocationLog>(ct: Ct)
        );

        Assert.Contains(
            "'Waverless.Testing' has no entry point",
            failure.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Getting_the_test_host_without_AddWaverlessTesting_throws()
    {
        await using var services = new ServiceCollection().BuildServiceProvider();

        var failure = Assert.Throws<InvalidOperationException>(services.GetWaverlessTestHost);

        Assert.Contains("AddWaverlessTesting()", failure.Message, StringComparison.Ordinal);
    }

    private sealed class Mails : IMailServer
    {
        private readonly List<string> _sent = [];

        public IReadOnlyList<string> Sent
        {
            get
            {
                lock (_sent)
                {
                    return [.. _sent];
                }
            }
        }

        public Task SendAsync(string to, string text)
        {
            lock (_sent)
            {
                _sent.Add($"{to}: {text}");
            }

            return Task.CompletedTask;
        }
    }
}
