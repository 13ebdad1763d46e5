using Microsoft.Extensions.DependencyInjection;

namespace Waverless.EndToEnd.Endpoints;

/// <summary>Binding without <c>StrictBinding</c>, which the oracle does not cover.</summary>
public sealed class DefaultBindingTests
{
    [Theory]
    [InlineData("generated")]
    [InlineData("code")]
    [ExpectsLog(LogId.TrapMet)]
    public async Task A_type_with_TryParse_is_read_from_the_query_or_from_json(string app)
    {
        await using var host = await WebHost.StartAsync(w =>
            w.AddOracleHandlers().AddFunction("code/parsed", OracleHandlers.Parsed)
        );

        Assert.Equal("200 ab", (await host.SendAsync($"GET /{app}/parsed?a=ab")).ToString());
        Assert.Equal(
            "200 cd",
            (await host.PostAsync($"/{app}/parsed", """{"text":"cd"}""")).ToString()
        );
        Assert.Equal(400, (await host.SendAsync($"GET /{app}/parsed?a=too_long")).Status);
    }

    [Fact]
    public async Task A_generated_function_without_a_body_parameter_responds_before_the_body_is_sent()
    {
        await using var host = await WebHost.StartAsync(w => w.AddOracleHandlers());
        var address = host.Client.BaseAddress!;
        var ct = TestContext.Current.CancellationToken;
        using var client = new System.Net.Sockets.TcpClient();
        await client.ConnectAsync(address.Host, address.Port, ct);

        await client
            .GetStream()
            .WriteAsync(
                "POST /generated/nothing HTTP/1.1\r\nHost: a\r\nContent-Length: 1000000\r\n\r\n"u8.ToArray(),
                ct
            );

        using var reader = new StreamReader(client.GetStream());
        Assert.Equal("HTTP/1.1 200 OK", await reader.ReadLineAsync(ct));
    }
}
