using System.Diagnostics;

namespace Scorecard.Rows;

/// <summary>
/// Calls per second to a Java process with 64 in parallel. Baseline: messages over a socket.
/// </summary>
internal sealed class ProcessRateRow : IRow
{
    private const int Rounds = 15;
    private const int InFlight = 64;
    private const int RoundCalls = InFlight * 500;

    public string Name => "process-rate";

    public string? Missing => EchoProcess.Missing("java");

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        await using var echo = await EchoProcess.StartAsync("java_echo");
        var raw = new RawEchoes(echo.Raw, InFlight);
        _ = raw.ReadAsync();
        var errors = 0L;
        var payload = new byte[16];
        var rounds = await Comparison.RunAsync(
            Rounds,
            () => RateAsync(AskAsync),
            () => RateAsync(raw.AskAsync)
        );
        return
        [
            Line.From(
                "calls of a Java process, 64 in flight",
                "/s",
                rounds,
                Bar.RatioAtLeast(0.6),
                "UNIX socket echo of the same process, batched alike",
                errors
            ),
        ];

        async Task AskAsync(int sender)
        {
            if (!EchoProcess.IsEcho(await echo.AskAsync(payload), payload))
            {
                Interlocked.Increment(ref errors);
            }
        }
    }

    private static async Task<double> RateAsync(Func<int, Task> ask)
    {
        var began = Stopwatch.GetTimestamp();
        await Task.WhenAll(Enumerable.Range(0, InFlight).Select(LoopAsync));
        return RoundCalls / Stopwatch.GetElapsedTime(began).TotalSeconds;

        async Task LoopAsync(int sender)
        {
            for (var call = 0; call < RoundCalls / InFlight; call++)
            {
                await ask(sender);
            }
        }
    }
}
