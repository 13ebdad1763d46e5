using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Waverless.Invocations;
using Waverless.Runtime.Managed;
using Waverless.Simulation.Clusters;

namespace Waverless.Splitting;

/// <summary>Runs .NET functions whose share is far above their limit for bodies.</summary>
public sealed class StreamedShareTests
{
    private readonly string _text = string.Concat(
        Enumerable.Range(0, 3_000).Select(number => $"hot\t{number}\n")
    );

    [Fact]
    public void A_stream_is_read_synchronously_and_can_be_returned_through_a_chain()
    {
        var sim = Create(nodes: 1, (Stream share) => new StreamReader(share).ReadToEnd());

        sim.Run(() => AssertCopiedAsync(sim));
    }

    [Fact]
    public void A_pipe_reads_a_share_of_any_size()
    {
        var sim = Create(
            nodes: 1,
            async (PipeReader share) =>
                (await share.ReadAtLeastAsync(_text.Length)).Buffer.ToArray()
        );

        sim.Run(() => AssertCopiedAsync(sim));
    }

    [Fact]
    public void A_function_that_ignores_a_failed_read_commits_nothing_and_runs_again()
    {
        List<FaultyScratch> scratch = [];
        var failures = 0;
        var runs = 0;
        var sim = Create(
            nodes: 3,
            async (Stream share) =>
            {
                if (++runs == 1)
                {
                    scratch.ForEach(files => files.DeleteAll());
                }

                var text = new StringBuilder();
                var buffer = new byte[100];
                try
                {
                    while (await share.ReadAsync(buffer) is > 0 and var count)
                    {
                        text.Append(Encoding.UTF8.GetString(buffer, 0, count));
                    }
                }
                catch (InvocationRefusedException)
                {
                    failures++;
                }

                return text.ToString();
            },
            hasChain: false
        );
        scratch = FaultyScratch.AddTo(sim);

        sim.Run(() => AssertCopiedAsync(sim));

        Assert.NotEqual(0, failures);
    }

    [Fact]
    public void A_function_that_takes_text_fails_the_run_with_the_fix()
    {
        var sim = Create(nodes: 1, (string share) => share);

        sim.Run(async () =>
        {
            await sim.Nodes[1].StartAsync(WordCount.StreamOf(_text));

            Assert.Contains(
                "reads its share as a stream has no limit",
                (await sim.Nodes[1].WaitAsync()).Error,
                StringComparison.Ordinal
            );
        });
    }

    [Theory]
    [InlineData(1, "", 1)]
    [InlineData(8, "", 0)]
    [InlineData(8, "word\r\nword\nword\r", 1)]
    public void An_empty_share_calls_no_function_unless_it_is_the_only_share(
        int shares,
        string text,
        int calls
    )
    {
        var sim = new ClusterSim();
        var app = WordCount.Declare(sim.App("words"), shares: shares);
        app.Scripts["map"] = call =>
            new(InvocationResult.Completed(Encoding.UTF8.GetBytes(call.Text)));
        app.Scripts["reduce"] = app.Scripts["map"];
        sim.Run(async () =>
        {
            await sim.Nodes[1].StartAsync(WordCount.StreamOf(text));
            var run = await sim.Nodes[1].WaitAsync();

            Assert.Equal(text == "" ? "" : "word\nword\nword\n", await ReadAsync(sim, run));
            Assert.Equal(calls, sim.Attempts.Count(attempt => attempt.Function == "words/reduce"));
        });
    }

    private static ClusterSim Create(int nodes, Delegate last, bool hasChain = true)
    {
        List<FunctionRegistration> functions =
        [
            FunctionRegistration.ForDelegate(
                WordCount.Map,
                (Stream part) => part,
                f => f.SplitsInput(size: 1_000)
            ),
            FunctionRegistration.ForDelegate(
                "words/last",
                last,
                f => f.GathersFrom(hasChain ? "copy" : "map", shares: 2, output: "all_{}_{}")
            ),
        ];
        if (hasChain)
        {
            functions.Add(
                FunctionRegistration.ForDelegate(
                    "words/copy",
                    (Stream share) => share,
                    f => f.GathersFrom("map", shares: 3)
                )
            );
        }

        return new(nodes: nodes)
        {
            Functions = _ =>
                new(functions, _ => 1)
                {
                    Change = app =>
                        app with
                        {
                            Partitions = 8,
                            Functions =
                            [
                                .. app.Functions.Select(function =>
                                    function with
                                    {
                                        Limits = function.Limits with { Body = 1_000 },
                                    }
                                ),
                            ],
                        },
                },
        };
    }

    private static async Task<string> ReadAsync(ClusterSim sim, SplitRun run)
    {
        Assert.True(run.State == SplitRunState.Succeeded, $"{run.State}: {run.Error}");
        var text = new StringBuilder();
        foreach (var key in run.Outputs)
        {
            var output = await sim.Nodes[1].GetAsync("words", key);
            Assert.NotNull(output);
            text.Append(output);
        }

        return text.ToString();
    }

    private async Task AssertCopiedAsync(ClusterSim sim)
    {
        await sim.ConvergedAsync();
        await sim.Nodes[1].StartAsync(WordCount.StreamOf(_text));
        Assert.Equal(_text, await ReadAsync(sim, await sim.Nodes[1].WaitAsync()));
    }
}
