using System.Net;
using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Management.Odd;

/// <summary>Clients that try many API keys are rejected without affecting others.</summary>
public sealed class WrongKeyTests
{
    [FullRunFact]
    [ExpectsLog(LogId.ManagementRefused, LogId.MoreRequestsRefused)]
    public async Task Thousands_of_wrong_keys_do_not_flood_the_log()
    {
        await using var node = await WebNode.StartAsync(
            _ => { },
            options => options.ApiKeys.Add("right")
        );
        for (var i = 0; i < 2_000; i++)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/_waverless/api/v1/nodes");
            request.Headers.Add("X-Api-Key", $"{i}");
            using var response = await node.Client.SendAsync(request);
            Assert.True(
                response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.TooManyRequests
            );
        }

        // The limit applies per minute, so a slow run logs a few more lines.
        using var read = await node.Client.GetAsync("/_waverless/api/v1/logs?text=Refused");
        var lines = (await read.JsonAsync()).GetProperty("lines").GetArrayLength();
        Assert.InRange(lines, RejectionLog.PerMinuteMax + 1, 500);
    }
}
