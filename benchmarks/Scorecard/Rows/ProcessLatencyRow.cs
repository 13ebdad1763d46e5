using System.Diagnostics;
using System.Net.Sockets;

namespace Scorecard.Rows;

/// <summary>
/// Duration of a call to a Node.js process. Baseline: the same bytes over a plain socket.
/// </summary>
internal sealed class ProcessLatencyRow : IRow
{
    private const int Rounds = 31;
    private const int RoundCalls = 1_000;

    /// <summary>Approximate length of the frame of a call.</summary>
    private const int FrameBytes = 40;

    public string Name => "process-latency";

    public string? Missing => EchoProcess.Missing("node");

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        await using var echo = await EchoProcess.StartAsync("node_echo");
        var errors = 0L;
        var payload = new byte[16];
        var buffer = new byte[FrameBytes];
        var rounds = await Comparison.RunAsync(Rounds, CallsAsync, EchoesAsync);
        return
        [
            Line.From(
                "call of a Node process p50",
                "us",
                rounds,
                Bar.RatioAtMost(1.5),
                "UNIX socket echo of the same process",
                errors
            ),
        ];

        Task<double> CallsAsync() =>
            MedianAsync(async () =>
                errors += EchoProcess.IsEcho(await echo.AskAsync(payload), payload) ? 0 : 1
            );

        Task<double> EchoesAsync() =>
            MedianAsync(async () =>
            {
                await echo.Raw.SendAsync(buffer, SocketFlags.None);
                for (var read = 0; read < FrameBytes; )
                {
                    read += await echo.Raw.ReceiveAsync(buffer.AsMemory(read), SocketFlags.None);
                }
            });
    }

    private static async Task<double> MedianAsync(Func<Task> call)
    {
        var times = new double[RoundCalls];
        for (var index = 0; index < RoundCalls; index++)
        {
            var began = Stopwatch.GetTimestamp();
            await call();
            times[index] = Stopwatch.GetElapsedTime(began).TotalMicroseconds;
        }

        return Comparison.Median(times);
    }
}
