namespace Waverless.EndToEnd.Endpoints;

public sealed class UnreadBodyTests
{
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
