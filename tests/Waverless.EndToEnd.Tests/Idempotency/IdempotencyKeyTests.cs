using System.Net;
using Waverless.EndToEnd.Hosts;

namespace Waverless.EndToEnd.Idempotency;

/// <summary>Requests with the <c>Idempotency-Key</c> header.</summary>
public sealed class IdempotencyKeyTests : IDisposable
{
    private readonly Bank _bank = new();

    public void Dispose() => _bank.Dispose();

    [Fact]
    public async Task The_same_key_returns_the_same_response_even_after_a_restart()
    {
        var first = "";
        await using (var node = await _bank.StartAsync())
        {
            first = await TextAsync(node, "/bank/deposit", "a", "k1");
            Assert.Equal(first, await TextAsync(node, "/bank/deposit", "a", "k1"));
            Assert.Equal("run 2, total ab", await TextAsync(node, "/bank/deposit", "b", "k2"));
        }

        await using var again = await _bank.StartAsync();
        using var response = await Bank.PostAsync(again, "/bank/deposit", "a", "k1");
        Assert.Equal("run 1, total a", first);
        Assert.Equal(first, await response.Content.ReadAsStringAsync());
        Assert.Equal("text/x-deposit", response.Content.Headers.ContentType?.MediaType);
        Assert.Equal("run 3, total abc", await TextAsync(again, "/bank/deposit", "c", "k3"));
    }

    [Fact]
    public async Task Quotation_marks_around_a_key_do_not_matter()
    {
        await using var node = await _bank.StartAsync();
        var first = await TextAsync(node, "/bank/deposit", "a", "\"k\"");

        Assert.Equal(first, await TextAsync(node, "/bank/deposit", "a", "k"));
    }

    [Fact]
    public async Task The_same_key_with_another_payload_returns_422_and_runs_nothing()
    {
        await using var node = await _bank.StartAsync();
        await TextAsync(node, "/bank/deposit", "a", "k");
        using var response = await Bank.PostAsync(node, "/bank/deposit", "b", "k");

        await response.AssertProblemAsync(422, "idempotency_key_reused", "bank/deposit");
        Assert.Equal(1, _bank.Runs);
    }

    [Fact]
    public async Task Concurrent_duplicates_run_the_function_once()
    {
        await using var node = await _bank.StartAsync();
        var calls = Enumerable
            .Range(0, 16)
            .Select(_ => TextAsync(node, "/bank/slow", "a", "k"))
            .ToList();
        _bank.Gate.SetResult();
        var responses = await Task.WhenAll(calls);

        Assert.Equal("run 1, total a", Assert.Single(responses.Distinct()));
        Assert.Equal(1, _bank.Runs);
    }

    [FullRunFact]
    public async Task Duplicates_of_a_blocked_request_end_with_409_or_504()
    {
        await using var node = await _bank.StartAsync();
        var calls = Enumerable
            .Range(0, 4)
            .Select(_ => Bank.PostAsync(node, "/bank/hasty", "a", "k"))
            .ToList();
        var responses = await Task.WhenAll(calls);
        var statuses = responses.Select(response => (int)response.StatusCode).ToList();

        // The running request times out. Waiting ones get a conflict, or run next and time out too.
        Assert.All(statuses, status => Assert.Contains(status, new[] { 409, 504 }));
        Assert.Equal(0, _bank.Runs);
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task A_failed_request_runs_again_with_the_same_key()
    {
        await using var node = await _bank.StartAsync();
        using var failed = await Bank.PostAsync(node, "/bank/fickle", "a", "k");

        Assert.Equal(HttpStatusCode.InternalServerError, failed.StatusCode);
        Assert.Equal("run 2 of a", await TextAsync(node, "/bank/fickle", "a", "k"));
        Assert.Equal("run 2 of a", await TextAsync(node, "/bank/fickle", "a", "k"));
    }

    [FullRunTheory]
    [InlineData("/bank/immediate", "k", "commit: atomic")]
    [InlineData("/faults/echo", "k", "commit: atomic")]
    [InlineData("/bank/deposit", "", "0 bytes")]
    public async Task An_empty_key_or_a_function_without_atomic_commit_returns_400(
        string path,
        string key,
        string reason
    )
    {
        await using var node = await _bank.StartAsync();
        using var response = await Bank.PostAsync(node, path, "a", key);

        await response.AssertProblemAsync(400, "idempotency_key_refused", reason);
        Assert.Equal(0, _bank.Runs);
    }

    [Fact]
    public async Task An_overlong_key_returns_400()
    {
        await using var node = await _bank.StartAsync();
        var key = new string('k', 256);
        using var response = await Bank.PostAsync(node, "/bank/deposit", "a", key);

        await response.AssertProblemAsync(400, "idempotency_key_refused", "256 bytes");
        Assert.Equal(0, _bank.Runs);
    }

    private static async Task<string> TextAsync(
        LiveNode node,
        string path,
        string payload,
        string key
    )
    {
        using var response = await Bank.PostAsync(node, path, payload, key);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == HttpStatusCode.OK, $"{response.StatusCode}: {text}");
        return text;
    }
}
