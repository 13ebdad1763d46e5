using System.Buffers;
using System.Diagnostics;
using System.Text.Json;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Experiments.Words;
using Waverless.Invocations;

namespace Scorecard.Rows;

internal sealed class WordCountRow : IRow
{
    private const int Rounds = 7;
    private const int TextBytes = 64 << 20;
    private const int Seed = 340;
    private const int Top = 20;

    private static readonly SearchValues<byte> Letters = SearchValues.Create(
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"u8
    );

    public string Name => "word_count";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await using var node = await BenchmarkNode.StartAsync(
            data.At("node"),
            waverless => waverless.AddApps(BenchmarkNode.AppFolder("word_count"))
        );
        var text = SampleText.Make(TextBytes, Seed);
        var invoker = node.Invoker;
        var errors = 0L;
        WordCounter? counter = null;
        async Task<double> Product()
        {
            var request = new InvocationRequest("word_count/split_file", Payload.From(text))
            {
                WaitForCascade = true,
                Timeout = TimeSpan.FromSeconds(60),
            };
            var began = Stopwatch.GetTimestamp();
            var result = await invoker.InvokeAsync(request);
            var rate = TextBytes / Stopwatch.GetElapsedTime(began).TotalSeconds / (1 << 20);
            var isDone = result.IsCompleted && result.Cascade is { IsFinished: true, Failures: 0 };
            errors += isDone ? 0 : 1;
            return rate;
        }

        Task<double> Counting(Action<WordCounter> count)
        {
            var began = Stopwatch.GetTimestamp();
            counter = new WordCounter();
            count(counter);
            var seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
            return Task.FromResult(TextBytes / seconds / (1 << 20));
        }

        async Task<Line> CompareAsync(Action<WordCounter> count, Bar bar, string baseline)
        {
            var rounds = await Comparison.RunAsync(Rounds, Product, () => Counting(count));
            errors += await IsSameAsync(invoker, counter!) ? 0 : 1;
            var against = $"{baseline}, same bytes; results compared";
            return Line.From("word_count over 64 MiB", "MiB/s", rounds, bar, against, errors);
        }

        return
        [
            await CompareAsync(
                words => words.Count(text),
                Bar.RatioAtLeast(1.5),
                "single-threaded C#"
            ),
            await CompareAsync(
                words => Search(text, words),
                Bar.None,
                "the same with SearchValues"
            ),
        ];
    }

    /// <summary>Finds the words with vector instructions, and counts them in the baseline's table.</summary>
    private static void Search(ReadOnlySpan<byte> text, WordCounter words)
    {
        var lower = new byte[1 << 16];
        while (text.IndexOfAny(Letters) is >= 0 and var start)
        {
            text = text[start..];
            var length = text.IndexOfAnyExcept(Letters) is >= 0 and var end ? end : text.Length;
            var hash = 0x811C_9DC5u;
            for (var index = 0; index < length; index++)
            {
                lower[index] = (byte)(text[index] | 0x20);
                hash = (hash ^ lower[index]) * 0x0100_0193;
            }

            words.Add(lower.AsSpan(0, length), hash);
            text = text[length..];
        }
    }

    private static async Task<bool> IsSameAsync(IFunctionInvoker invoker, WordCounter counter)
    {
        var response = await invoker.InvokeAsync(
            new InvocationRequest("word_count/result", Payload.FromText($"top={Top}"))
        );
        using var json = JsonDocument.Parse(response.Body);
        var top = json
            .RootElement.GetProperty("top")
            .EnumerateArray()
            .Select(entry =>
                (entry.GetProperty("word").GetString()!, entry.GetProperty("count").GetInt64())
            );
        return json.RootElement.GetProperty("words").GetInt64() == counter.Total
            && json.RootElement.GetProperty("distinct").GetInt32() == counter.Distinct
            && top.SequenceEqual(counter.Top(Top));
    }
}
