using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Functions;

/// <summary>Idempotency keys of requests that a node forwards to the owner.</summary>
public sealed class ForwardedKeyTests
{
    [Fact]
    public async Task Reusing_an_idempotency_key_with_another_method_returns_422_on_every_node()
    {
        var runs = 0;
        await using var cluster = await WebCluster.StartAsync(
            2,
            w =>
                w.AddFunction(
                    "a/count",
                    () => Interlocked.Increment(ref runs),
                    f => f.Post().Http(HttpVerb.Delete)
                )
        );
        static async Task<HttpStatusCode> SendAsync(HttpClient client, HttpMethod method)
        {
            using var request = new HttpRequestMessage(method, "/a/count");
            request.Headers.Add("Idempotency-Key", "7");
            using var response = await client.SendAsync(request);
            return response.StatusCode;
        }

        foreach (var client in cluster.Clients)
        {
            Assert.Equal(HttpStatusCode.OK, await SendAsync(client, HttpMethod.Delete));
            Assert.Equal(
                HttpStatusCode.UnprocessableEntity,
                await SendAsync(client, HttpMethod.Post)
            );
        }

        Assert.Equal(1, runs);
    }
}
