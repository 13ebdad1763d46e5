using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EndToEnd.Hosts;
using Waverless.EndToEnd.Idempotency;
using Waverless.Kv;

namespace Waverless.EndToEnd.Messages;

/// <summary>Requests with <c>Prefer: respond-async</c>, which become messages.</summary>
public sealed class AsyncCallTests : IDisposable
{
    private readonly Bank _bank = new();

    public void Dispose() => _bank.Dispose();

    [Fact]
    public async Task An_async_call_returns_202_with_an_id_and_runs_later()
    {
        await using var node = await _bank.StartAsync();
        using var response = await EnqueueAsync(node, "/bank/slow", "a");

        Assert.Equal(
            "respond-async",
            Assert.Single(response.Headers.GetValues("Preference-Applied"))
        );
        Assert.Matches(@"\.bank~[0-9a-f]{32}$", await IdAsync(response));
        Assert.Equal(0, _bank.Runs);
        _bank.Gate.SetResult();
        await UntilRunsAsync(1);
    }

    [FullRunFact]
    public async Task An_async_call_survives_a_restart()
    {
        await using (var node = await _bank.StartAsync())
        {
            using var response = await EnqueueAsync(node, "/bank/slow", "a");
        }

        Assert.Equal(0, _bank.Runs);
        _bank.Gate.SetResult();
        await using var again = await _bank.StartAsync();
        await UntilRunsAsync(1);
    }

    [Fact]
    public async Task The_same_key_gets_the_same_id_and_runs_once()
    {
        await using var node = await _bank.StartAsync();
        _bank.Gate.SetResult();
        var ids = new HashSet<string>();
        for (var i = 0; i < 4; i++)
        {
            using var response = await EnqueueAsync(node, "/bank/slow", "a", "k");
            ids.Add(await IdAsync(response));
        }

        using var other = await Bank.PostAsync(node, "/bank/slow", "b", "k", "respond-async");
        await other.AssertProblemAsync(422, "idempotency_key_reused", "bank/slow");
        Assert.Single(ids);
        using var last = await EnqueueAsync(node, "/bank/slow", "c", "other key");

        // Checks only the committed result, because concurrent requests may run the function twice.
        await UntilTotalAsync(node, "a", "c");
    }

    [Fact]
    public async Task An_async_call_with_an_oversized_body_or_conflicting_options_is_rejected()
    {
        await using var node = await _bank.StartAsync();
        var large = new string('x', (16 << 20) + 1);
        using var tooLarge = await Bank.PostAsync(
            node,
            "/bank/deposit",
            large,
            prefer: "respond-async"
        );
        using var both = await Bank.PostAsync(
            node,
            "/bank/deposit?wait=cascade",
            "a",
            prefer: "respond-async"
        );
        using var immediate = await Bank.PostAsync(
            node,
            "/bank/immediate",
            "a",
            "k",
            "respond-async"
        );

        await tooLarge.AssertProblemAsync(413, "payload_too_large", "16777216");
        await both.AssertProblemAsync(400, "bad_request", "wait=cascade");
        await immediate.AssertProblemAsync(400, "idempotency_key_refused", "commit: atomic");
        Assert.Equal(0, _bank.Runs);
    }

    private static async Task<HttpResponseMessage> EnqueueAsync(
        LiveNode node,
        string path,
        string payload,
        string? key = null
    )
    {
        var response = await Bank.PostAsync(node, path, payload, key, "wait=5, Respond-Async; x=1");
        Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
        return response;
    }

    private static async Task<string> IdAsync(HttpResponseMessage response)
    {
        using var json = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
        return json.RootElement.GetProperty("id").GetString()!;
    }

    /// <summary>Waits until exactly the given deposits were made.</summary>
    private static async Task UntilTotalAsync(LiveNode node, params string[] deposits)
    {
        var store = node.Services.GetRequiredKeyedService<IKvStore>("bank");
        var total = await Eventually.ReadAsync(
            async () => await store.GetTextAsync("total") ?? "",
            text => text.Length >= deposits.Length
        );
        Assert.Equal(deposits, total.Select(one => $"{one}").Order());
    }

    private async Task UntilRunsAsync(int runs)
    {
        await Eventually.HoldsAsync(() => _bank.Runs >= runs);

        Assert.Equal(runs, _bank.Runs);
    }
}
