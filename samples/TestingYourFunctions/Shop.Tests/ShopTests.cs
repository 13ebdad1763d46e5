using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Testing;

namespace Shop;

public sealed class ShopTests
{
    private static readonly Order Tea = new("1", "tea", "ann@example.org");

    private readonly FakeMailServer _mails = new();

    [Fact]
    public async Task An_order_is_confirmed_by_mail()
    {
        await using var host = await StartAsync();

        await host.Invoke("shop/order", Tea);
        await host.RunUntilIdleAsync();

        Assert.Equal("ann@example.org: Please pay for tea.", Assert.Single(_mails.Sent));
    }

    [Fact]
    public async Task An_unpaid_order_expires_after_3_days()
    {
        await using var host = await StartAsync();
        await host.Invoke("shop/order", Tea);

        await host.AdvanceAsync(TimeSpan.FromDays(2));
        Assert.NotNull(await host.Store("shop").GetTextAsync("open_1"));

        await host.AdvanceAsync(TimeSpan.FromDays(1));
        Assert.Null(await host.Store("shop").GetTextAsync("open_1"));
    }

    [Fact]
    public async Task A_mail_is_sent_once_although_the_mail_server_fails_at_first()
    {
        _mails.Failures = 3;
        await using var host = await StartAsync();
        await host.Invoke("shop/order", Tea);

        await host.AdvanceAsync(TimeSpan.FromMinutes(5));

        Assert.Single(_mails.Sent);
        Assert.Equal(3, host.FailedInvocations.Of("shop/mail").Count);
    }

    [Fact]
    public async Task A_mail_that_cannot_be_sent_is_kept_as_a_dead_letter()
    {
        _mails.Failures = int.MaxValue;
        await using var host = await StartAsync();
        await host.Invoke("shop/order", Tea);

        var failure = await Assert.ThrowsAsync<FailedEventsException>(() =>
            host.AdvanceAsync(TimeSpan.FromDays(1))
        );

        Assert.Contains("The mail server does not answer.", failure.Message);
    }

    private Task<WaverlessTestHost> StartAsync() =>
        WaverlessTestHost.StartAsync<Program>(services =>
            services.AddSingleton<IMailServer>(_mails)
        );
}
