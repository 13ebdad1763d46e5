using System.Text;

namespace Scorecard.Http;

/// <summary>Sends the same requests to several servers alternately.</summary>
internal sealed record HttpLoad(int Connections, string Route, string Body, string Answer)
{
    private const int Rounds = 15;
    private static readonly TimeSpan RoundTime = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Header with a number that is unique for each connection. Null for no such header.
    /// </summary>
    public string? NumberHeader { get; init; }

    /// <summary>
    /// Returns a function that creates the request of a connection by its number.
    /// </summary>
    public Func<int, byte[]> RequestOf(int port)
    {
        var type = Body.Length == 0 ? "" : "Content-Type: application/json\r\n";
        return number =>
        {
            var call = NumberHeader is null ? "" : $"{NumberHeader}: {port * 1_000L + number}\r\n";
            return Encoding.ASCII.GetBytes(
                $"POST {Route} HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\n{type}{call}"
                    + $"Content-Length: {Body.Length}\r\n\r\n{Body}"
            );
        };
    }

    /// <summary>Returns the requests per second of each server in each round.</summary>
    public async Task<HttpRates> MeasureAsync(int[] ports)
    {
        var all = ports.Select(port => new LoadGenerator(port, this)).ToArray();
        var sides = all.Select(load => new Func<Task<double>>(() =>
                Task.FromResult(load.Run(RoundTime))
            ))
            .ToArray();
        var isLevel = await WarmUp.RunAsync(sides);
        var rates = await Comparison.AlternateAsync(Rounds, sides);
        foreach (var load in all)
        {
            load.Dispose();
        }

        return new(rates, isLevel, all.Sum(load => load.Errors))
        {
            Requests = [.. all.Select(load => load.Requests)],
        };
    }
}

/// <summary>Requests per second, by server and round.</summary>
internal sealed class HttpRates(double[][] rates, bool isLevel, long errors)
{
    /// <summary>Number of responses of each server, including those of the warm-up.</summary>
    public required long[] Requests { get; init; }

    public Line Compare(string row, int ours, int theirs, Bar bar, string against) =>
        Line.From(
            row,
            "/s",
            Comparison.Of(rates[ours], rates[theirs]) with
            {
                IsLevel = isLevel,
            },
            bar,
            against,
            errors
        );
}
