using System.Diagnostics;
using System.Text;
using Harness.Nodes;
using Waverless.Invocations;

namespace Scorecard.Rows;

/// <summary>One side of a comparison: an invocation that is repeated, and its expected response.</summary>
internal sealed class TimedCall(
    BenchmarkNode node,
    InvocationRequest request,
    string answer = "hello"
)
{
    private const int Rounds = 101;
    private const int CallsPerClockReading = 8;
    private static readonly TimeSpan RoundTime = TimeSpan.FromMilliseconds(20);
    private readonly IFunctionInvoker _invoker = node.Invoker;
    private readonly byte[] _answer = Encoding.UTF8.GetBytes(answer);

    /// <summary>Number of measured operations in one invocation.</summary>
    public int Operations { get; init; } = 1;

    /// <summary>Compares the time of an operation. Throws if a response is wrong.</summary>
    public Task<Line> CompareAsync(string row, TimedCall baseline, Bar bar, string against) =>
        CompareAsync(row, baseline.RunAsync, bar, against);

    /// <summary>Compares the time of an operation with a baseline that returns its microseconds.</summary>
    public async Task<Line> CompareAsync(
        string row,
        Func<Task<double>> baseline,
        Bar bar,
        string against
    )
    {
        return Line.From(
            row,
            "us",
            await Comparison.RunAsync(Rounds, RunAsync, baseline),
            bar,
            against
        );
    }

    private async Task<double> RunAsync()
    {
        var began = Stopwatch.GetTimestamp();
        var calls = 0;
        do
        {
            var result = await _invoker.InvokeAsync(request);
            if (!result.IsCompleted || !result.Body.Span.SequenceEqual(_answer))
            {
                throw new InvalidOperationException(
                    $"{result.Status}: {result.Error ?? Encoding.UTF8.GetString(result.Body.Span)}"
                );
            }
        } while (
            ++calls % CallsPerClockReading != 0 || Stopwatch.GetElapsedTime(began) < RoundTime
        );

        return Stopwatch.GetElapsedTime(began).TotalMicroseconds / calls / Operations;
    }
}
