using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Flow;
using Waverless.Functions;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Testing.Guides;

[Functions("post")]
public sealed class Outgoing(MailApi api)
{
    [QueueTrigger, Limit("mail-api")]
    public Task SendAsync(string mail) => api.PostAsync(mail);

    [QueueTrigger, Limit("partner")]
    public async Task NotifyAsync(string mail)
    {
        using var response = await api.PostAsync(mail);
        if (response.StatusCode == HttpStatusCode.TooManyRequests)
        {
            throw new RetryLaterException(response.Headers.RetryAfter);
        }

        response.EnsureSuccessStatusCode();
    }
}

public sealed class MailApi
{
    private int _requests;

    public int Requests => _requests;

    public HttpStatusCode Status { get; set; } = HttpStatusCode.OK;

    public Task<HttpResponseMessage> PostAsync(string mail)
    {
        Interlocked.Increment(ref _requests);
        return Task.FromResult(
            new HttpResponseMessage(Status)
            {
                Content = new StringContent(mail),
                Headers = { RetryAfter = new(TimeSpan.FromMinutes(1)) },
            }
        );
    }
}

/// <summary>The code for named limits and later retries in docs/guides/flow-control.md.</summary>
public sealed class NamedLimitsGuide
{
    private readonly MailApi _api = new();

    [Fact]
    public async Task Messages_and_steps_share_a_rate()
    {
        await using var host = await StartAsync(_api);
        for (var i = 0; i < 6; i++)
        {
            await host.Store("post").EnqueueTextAsync("send", "hello");
            await host
                .Services.GetRequiredService<IWorkflows>()
                .StartAsync("post/welcome", "hello");
        }

        await host.RunUntilIdleAsync();
        Assert.InRange(_api.Requests, 1, 5);
        await host.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.Equal(12, _api.Requests);
    }

    [Fact]
    public async Task A_refusal_of_the_service_holds_back_the_limit()
    {
        await using var host = await StartAsync(_api);
        _api.Status = HttpStatusCode.TooManyRequests;
        await host.Store("post").EnqueueTextAsync("notify", "first");
        await host.RunUntilIdleAsync();
        _api.Status = HttpStatusCode.OK;
        await host.Store("post").EnqueueTextAsync("notify", "second");

        await host.AdvanceAsync(TimeSpan.FromSeconds(59));
        Assert.Equal(1, _api.Requests);
        await host.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Equal([1, 1], host.Invocations.Select(one => one.Attempt));
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.CircuitOpened)]
    public async Task A_long_outage_creates_no_dead_letters()
    {
        await using var host = await StartAsync(_api);
        _api.Status = HttpStatusCode.BadGateway;
        await host.Store("post").EnqueueTextAsync("notify", "first");
        await host.Store("post").EnqueueTextAsync("notify", "second");

        await host.AdvanceAsync(TimeSpan.FromHours(1));
        _api.Status = HttpStatusCode.OK;
        await host.AdvanceAsync(TimeSpan.FromHours(1));

        Assert.Equal(2, host.Invocations.Count);
    }

    private static Task<WaverlessTestHost> StartAsync(MailApi api) =>
        WaverlessTestHost.StartAsync(waverless =>
        {
            waverless.Services.AddSingleton(api);
            waverless.AddOutgoing();
            waverless.AddLimit(
                "mail-api",
                limit => limit.Rate(100, TimeSpan.FromSeconds(1)).PerKey(rate: 5, concurrency: 2)
            );
            waverless.AddLimit(
                "partner",
                limit => limit.CircuitBreaker(failures: 5, pause: TimeSpan.FromSeconds(30))
            );
            waverless.AddWorkflow(
                "post/welcome",
                async (WorkflowContext flow, string mail) =>
                {
                    Task SendAsync() => api.PostAsync(mail);
                    await flow.Step("send", SendAsync, new() { Limits = [new("mail-api")] });
                }
            );
        });
}
