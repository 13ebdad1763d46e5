using System.Diagnostics;
using Scorecard.Children;

namespace Scorecard.Rows;

/// <summary>
/// Latency of the readiness probe and of another app's call beside 200 messages that block or compute.
/// Each round measures the function's first messages in a new process. Requests are sent at a fixed
/// rate, so a stall counts for every request that it delays.
/// </summary>
internal sealed class BlockingRow(MessageWork work) : IRow
{
    private const int Rounds = 3;
    private const int Requests = 1_000;
    private static readonly string[] Paths = ["/health/ready", "/other/hello"];

    public string Name => $"beside-{work}";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        List<Round> rounds = [];
        for (var round = 0; round < Rounds; round++)
        {
            rounds.Add(await RunAsync());
        }

        Comparison Compare(Func<Round, double> measured, Func<Round, double> baseline) =>
            Comparison.Of([.. rounds.Select(measured)], [.. rounds.Select(baseline)]);

        var sleeps = work is MessageWork.Sleep or MessageWork.AwaitSleep;
        return
        [
            .. Paths.Select(
                (path, index) =>
                    Line.From(
                        $"{path} p99, {work}",
                        "ms",
                        Compare(one => one.Busy[index], one => one.Idle[index]),
                        sleeps ? Bar.RatioAtMost(5) : Bar.None,
                        "the idle node"
                    )
            ),
            Line.From(
                $"200 messages, {work}",
                "s",
                Compare(one => one.Seconds, _ => sleeps ? 1 : 2),
                sleeps ? Bar.RatioAtMost(1.2) : Bar.None,
                sleeps ? "one message" : "their processor time on all processors"
            ),
        ];
    }

    private async Task<Round> RunAsync()
    {
        await using var servers = await ChildServers.StartAsync(BlockingServer.Node);
        using var handler = new SocketsHttpHandler { MaxConnectionsPerServer = 16 };
        using var client = new HttpClient(handler)
        {
            BaseAddress = new Uri($"http://127.0.0.1:{servers.Ports[0]}"),
        };
        await Task.WhenAll(SendAsync(client, MessageWork.None), ProbeAsync(client));
        var idle = await ProbeAsync(client);
        var sending = SendAsync(client, work);
        return new Round(idle, await ProbeAsync(client), await sending);
    }

    /// <summary>Sends the messages, and returns the seconds until all have run.</summary>
    private static async Task<double> SendAsync(HttpClient client, MessageWork kind)
    {
        var began = Stopwatch.GetTimestamp();
        using var body = new ByteArrayContent([(byte)kind]);
        (await client.PostAsync("/load/send", body)).EnsureSuccessStatusCode();
        while (await client.GetStringAsync("/load/left") != "0")
        {
            await Task.Delay(20);
        }

        return Stopwatch.GetElapsedTime(began).TotalSeconds;
    }

    /// <summary>Sends a request every millisecond, and returns the p99 of each path.</summary>
    private static async Task<double[]> ProbeAsync(HttpClient client)
    {
        async Task<double> TimeAsync(string path)
        {
            var began = Stopwatch.GetTimestamp();
            await client.GetByteArrayAsync(path);
            return Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        }

        var requests = new Task<double>[Requests];
        await Task.Factory.StartNew(
            () =>
            {
                for (var index = 0; index < Requests; index++)
                {
                    requests[index] = TimeAsync(Paths[index % Paths.Length]);
                    Thread.Sleep(1);
                }
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        var times = await Task.WhenAll(requests);
        return
        [
            .. Paths.Select(
                (_, path) =>
                    times
                        .Where((_, index) => index % Paths.Length == path)
                        .Order()
                        .ElementAt(Requests / Paths.Length * 99 / 100)
            ),
        ];
    }

    private sealed record Round(double[] Idle, double[] Busy, double Seconds);
}
