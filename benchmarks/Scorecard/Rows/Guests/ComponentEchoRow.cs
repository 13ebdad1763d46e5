using System.Diagnostics;
using System.Security.Cryptography;
using Scorecard.Children;

namespace Scorecard.Rows;

/// <summary>Time until a client has sent 1 MiB and received it again, on one connection.</summary>
internal sealed class ComponentEchoRow : IRow
{
    private const int BodyBytes = 1 << 20;
    private const int Rounds = 61;
    private const int RoundRequests = 20;
    private const int WarmUpRequests = 2_000;

    public string Name => "guest-echo";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        await using var servers = await ChildServers.StartAsync(
            ComponentServer.Node,
            ComponentServer.Endpoints
        );
        using var handler = new SocketsHttpHandler { UseProxy = false };
        using var client = new HttpClient(handler);
        var body = RandomNumberGenerator.GetBytes(BodyBytes);
        var received = new byte[BodyBytes + 1];
        var errors = 0L;
        async Task<double> EchoAsync(int server, int requests)
        {
            var url = new Uri(
                $"http://127.0.0.1:{servers.Ports[server]}{ComponentServer.EchoRoute}"
            );
            var total = TimeSpan.Zero;
            for (var index = 0; index < requests; index++)
            {
                using var request = new HttpRequestMessage(HttpMethod.Post, url)
                {
                    Content = new ByteArrayContent(body),
                };
                var began = Stopwatch.GetTimestamp();
                using var response = await client.SendAsync(
                    request,
                    HttpCompletionOption.ResponseHeadersRead
                );
                var stream = await response.Content.ReadAsStreamAsync();
                var length = await stream.ReadAtLeastAsync(
                    received,
                    received.Length,
                    throwOnEndOfStream: false
                );
                total += Stopwatch.GetElapsedTime(began);
                errors +=
                    response.IsSuccessStatusCode && received.AsSpan(0, length).SequenceEqual(body)
                        ? 0
                        : 1;
            }

            return total.TotalMicroseconds / requests;
        }

        await EchoAsync(0, WarmUpRequests);
        await EchoAsync(1, WarmUpRequests);
        var rounds = await Comparison.RunAsync(
            Rounds,
            () => EchoAsync(0, RoundRequests),
            () => EchoAsync(1, RoundRequests)
        );
        return
        [
            Line.From(
                "1 MiB echoed by a component",
                "us",
                rounds,
                Bar.RatioAtMost(2),
                "minimal API that flushes once for each read of its pipe",
                errors
            ),
        ];
    }
}
