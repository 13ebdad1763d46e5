using Microsoft.Playwright;

[assembly: AssemblyFixture(typeof(Waverless.Dashboard.Hosts.Site))]

namespace Waverless.Dashboard.Hosts;

/// <summary>Nodes with some history, and a browser. All tests share them.</summary>
public sealed class Site : IAsyncLifetime
{
    /// <summary>Name of a buyer that contains HTML.</summary>
    public const string Markup = "<img src=x onerror=alert(1)>";

    private Chromium? _browser;
    private LiveCluster? _cluster;

    internal HttpClient Client { get; private set; } = null!;

    internal IServiceProvider Services => _cluster!.Services;

    /// <inheritdoc />
    public async ValueTask InitializeAsync()
    {
        // The history contains failures, because the order of one buyer cannot be processed.
        NodeLog.Expect(Faults.Functions);
        _cluster = await LiveCluster.StartAsync(FullRun.Choose(1, 3));
        Client = new HttpClient { BaseAddress = _cluster.Address };
        string[] buyers = ["ada", "grace", "edsger", Markup, Shop.Nobody];
        foreach (var buyer in buyers)
        {
            await OrderAsync(buyer);
        }

        _browser = await Chromium.StartAsync();
    }

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        Client?.Dispose();
        if (_browser is not null)
        {
            await _browser.DisposeAsync();
        }

        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }

    /// <summary>Places an order and waits for everything that it triggers.</summary>
    internal async Task OrderAsync(string buyer)
    {
        using var payload = new StringContent(buyer);
        using var response = await Client.PostAsync("shop/order?wait=cascade", payload);
        response.EnsureSuccessStatusCode();
    }

    /// <summary>Waits until a response of the management API contains a text.</summary>
    internal async Task UntilAsync(string path, string text)
    {
        var address = "/_waverless/api/v1/" + path;
        await Eventually.HoldsAsync(async () =>
            (await Client.GetStringAsync(address, TestContext.Current.CancellationToken)).Contains(
                text,
                StringComparison.Ordinal
            )
        );
    }

    /// <summary>Opens a view. Skips the test if no browser is installed.</summary>
    internal async Task<Tab> OpenAsync(
        string view,
        Uri? at = null,
        int width = 1280,
        ColorScheme colors = ColorScheme.Light
    )
    {
        Assert.SkipWhen(_browser is null, Chromium.Missing);
        var context = await _browser.OpenAsync(width, height: 800, colors);
        var tab = new Tab(context, await context.NewPageAsync());
        await tab.GoAsync(new Uri(at ?? _cluster!.Address, $"/_waverless/#/{view}"));
        return tab;
    }
}
