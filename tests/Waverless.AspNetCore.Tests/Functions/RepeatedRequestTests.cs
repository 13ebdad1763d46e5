using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Functions;

/// <summary>
/// Repeated requests with the same idempotency key and differently formatted JSON.
/// </summary>
public sealed class RepeatedRequestTests
{
    [Theory]
    [InlineData(null)]
    [InlineData("respond-async")]
    public async Task Equivalent_json_bodies_count_as_the_same_idempotent_request(
        string? preference
    )
    {
        var charges = 0;
        await using var node = await WebNode.StartAsync(w =>
            w.AddFunction(
                "pay/charge",
                (Charge charge) => $"charge {Interlocked.Increment(ref charges)}",
                f => f.Post().OnMessage()
            )
        );
        var responses = new List<string>();
        foreach (
            var body in (string[])
                [
                    """{"card":"1","amount":5}""",
                    """{"amount":5,"card":"1"}""",
                    """{ "card": "\u0031", "amount": 5 }""",
                ]
        )
        {
            using var response = await PostAsync(node, body, preference);
            responses.Add(await response.Content.ReadAsStringAsync());
            Assert.True(response.IsSuccessStatusCode, responses[^1]);
        }

        Assert.Single(responses.Distinct());
        using var other = await PostAsync(node, """{"card":"1","amount":6}""", preference);
        await other.ProblemAsync(422, "idempotency_key_reused");
    }

    private static async Task<HttpResponseMessage> PostAsync(
        WebNode node,
        string body,
        string? preference
    )
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/pay/charge");
        request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        request.Headers.Add("Idempotency-Key", "k1");
        if (preference is not null)
        {
            request.Headers.Add("Prefer", preference);
        }

        return await node.Client.SendAsync(request);
    }

    private sealed record Charge(string Card, int Amount);
}
