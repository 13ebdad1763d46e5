using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Functions;
using Waverless.Jobs;

namespace Waverless.EndToEnd.Endpoints;

/// <summary>Requests with an idempotency key or with <c>Prefer: respond-async</c>.</summary>
public sealed class RepeatedRequestTests
{
    private const string Key = "Idempotency-Key: 1";
    private const string Later = "Prefer: respond-async";

    private int _runs;

    [Theory]
    [InlineData("Other: 1", 200, Later)]
    [InlineData(Later, 202, "Other: 1")]
    public async Task Reusing_an_idempotency_key_with_another_async_preference_returns_422(
        string first,
        int status,
        string second
    )
    {
        await using var host = await StartAsync();

        Assert.Equal(status, (await host.PostAsync("/a/count", "", Key, first)).Status);
        var repeated = await host.PostAsync("/a/count", "", Key, second);

        Assert.Equal(422, repeated.Status);
        Assert.Contains("respond-async", repeated.Body, StringComparison.Ordinal);
        Assert.Equal(status, (await host.PostAsync("/a/count", "", Key, first)).Status);
    }

    [Fact]
    public async Task Reusing_an_idempotency_key_with_another_method_returns_422()
    {
        await using var host = await StartAsync();

        Assert.Equal("200 1", $"{await host.SendAsync("POST /a/count", null, Key)}");
        Assert.Equal(422, (await host.SendAsync("DELETE /a/count", null, Key)).Status);
    }

    [Fact]
    public async Task Only_the_caller_sees_a_result_that_repeats_a_sensitive_input()
    {
        await using var host = await WebHost.StartAsync(w =>
            w.AddFunction(
                "a/sign_in",
                (Login login) => new { Greeting = $"hello {login.Password}" }
            )
        );
        using var content = new StringContent(
            """{"password":"müsli-77"}""",
            System.Text.Encoding.Unicode,
            "application/json"
        );

        var address = (await host.SendAsync("POST /a/sign_in", content, Later)).Headers["Location"];
        var id = Uri.UnescapeDataString(address.Split('/')[^1]);
        var job = await host
            .Services.GetRequiredService<IJobs>()
            .WaitAsync(id, TestContext.Current.CancellationToken);

        Assert.Contains("sli-77", job!.Result!.Value.Text, StringComparison.Ordinal);
        var shown = await host.SendAsync($"GET /_waverless/api/v1/jobs/{Uri.EscapeDataString(id)}");
        Assert.Equal(200, shown.Status);
        Assert.DoesNotContain("sli-77", shown.Body, StringComparison.Ordinal);
    }

    private Task<WebHost> StartAsync() =>
        WebHost.StartAsync(w =>
            w.AddFunction(
                "a/count",
                () => Interlocked.Increment(ref _runs),
                f => f.Post().Http(HttpVerb.Delete)
            )
        );

    private sealed record Login([Sensitive] string Password);
}
