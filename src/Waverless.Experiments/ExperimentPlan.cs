using Waverless.Experiments.Words;
using Waverless.Experiments.Workloads;

namespace Waverless.Experiments;

/// <summary>Defines the experiments for each runtime.</summary>
internal static class ExperimentPlan
{
    private const string Hello = "hello world";
    private const string Cascade = "?wait=cascade";
    private const double LowRate = 200;
    private const int HighCallers = 32;
    private const int TextBytes = 4 << 20;
    private const int Seed = 340;

    private static readonly Lazy<byte[]> Text = new(() => SampleText.Make(TextBytes, Seed));

    public static IReadOnlyList<Experiment> Of(FunctionKind kind)
    {
        var (hello, words, chain) = kind switch
        {
            FunctionKind.Wasm => ("fn2/fn2", "word_count/split_file", "longchain/chain_begin"),
            FunctionKind.Delegate => TargetsOf(DelegateWorkloads.App),
            _ => TargetsOf(ProcessWorkloads.App),
        };
        var low = new Experiment(Hello, Experiment.Low, hello, Hello) { PerSecond = LowRate };
        var chained = $"\"invocations\":{LongChain.Length + 1},\"failures\":0";
        Experiment[] warm =
        [
            low,
            low with
            {
                Load = Experiment.High,
                PerSecond = null,
                Callers = HighCallers,
            },
            new("word count", Experiment.OneByOne, words + Cascade, "\"failures\":0")
            {
                Body = Text.Value,
            },
            new("longchain", Experiment.OneByOne, chain + Cascade, chained)
            {
                Method = HttpMethod.Get,
            },
        ];
        // Delegates run in the host's process, so they have no cold start.
        return kind == FunctionKind.Delegate
            ? warm
            : [.. warm, low with { Load = Experiment.OneByOne, PerSecond = null, IsCold = true }];
    }

    private static (string Hello, string Words, string Chain) TargetsOf(string app) =>
        ($"{app}/hello", $"{app}/split", $"{app}/chain_begin");
}
