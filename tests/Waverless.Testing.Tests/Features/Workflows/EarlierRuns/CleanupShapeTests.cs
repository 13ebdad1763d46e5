using Waverless.Kv;
using Waverless.Workflows;
using static Waverless.Testing.Workflows.ScriptedFlow;

namespace Waverless.Testing.Workflows;

#pragma warning disable WVL031 // The tests show the code that the analyzer reports.

/// <summary>Stops each shape of code at each of its awaits.</summary>
public sealed class CleanupShapeTests
{
    private const string Twelve = "0 1 2 3 4 5 6 7 8 9 10 11";

    // Shape, the awaits at which it is stopped, and the effects if that await is running or waiting.
    // A waiting await outside of clean-up has no effect. Effects in brackets are missing in a loser.
    private static readonly string[] Table =
    [
        $"loop | x | x {Twelve} | {Twelve}",
        $"loop | {Twelve} | x {Twelve} | x {Twelve}",
        $"long | x | x {Twelve} | {Twelve}",
        $"long | {Twelve} | x {Twelve} | x {Twelve}",
        "conditional | x | x a b | ",
        "conditional | a b | x a b | x a b",
        "helper | x | x a b | a b",
        "helper | y | x y a b | x a b",
        "helper | a b | x y a b | x y a b",
        "using | x | x a b | a b",
        "using | a b | x a b | x a b",
        "nested | x | x a b | a b",
        "nested | a | x a b | x a b",
        "nested | y | x a y b | x a b",
        "nested | b | x a y b | x a y b",
        "any | x | x a b | a b",
        "any | a b | x a b | x a b",
        "race | x | x a b | a b",
        "race | a b | x a b | x a b",
        "rethrow | x | x next b | next b",
        "rethrow | y | x y | x next b",
        "failure | a b | a b | a b",
        "swallow | x | x [log] | [log]",
        "swallow | y | x y | x [log]",
    ];

    public static TheoryData<string, bool> Rows =>
        [.. Table.SelectMany(row => new[] { (row, false), (row, true) })];

    [DeepRunTheory]
    [MemberData(nameof(Rows))]
    public async Task Stopped_code_runs_exactly_its_cleanup(string row, bool isLoser)
    {
        var cells = row.Split(" | ");
        foreach (var at in cells[1].Split(' '))
        {
            foreach (
                var (kind, waits) in new[] { ("step", false), ("call", false), ("step", true) }
            )
            {
                await using var s = new ScriptedFlow(kind);
                var end = await StopAsync(
                    s,
                    isLoser,
                    flow =>
                        RunAsync(
                            flow,
                            cells[0],
                            name =>
                                s.RunAsync(
                                    flow,
                                    name != at ? name
                                        : waits ? $"wait {name}"
                                        : $"slow{name}"
                                )
                        )
                );

                var effects = cells[waits ? 3 : 2]
                    .Replace("[log]", isLoser ? "" : "log", StringComparison.Ordinal);
                Assert.Equal(
                    (at, kind, waits, $"{(isLoser ? "Succeeded" : "Cancelled")} {effects}".Trim()),
                    (at, kind, waits, end.Replace("slow", "", StringComparison.Ordinal))
                );
            }
        }
    }

    [Theory]
    [InlineData(false, "slow", "result rethrown finally")]
    [InlineData(false, "wait", "rethrown finally")]
    [InlineData(true, "slow", "result rethrown finally")]
    [InlineData(true, "wait", "rethrown finally")]
    public async Task After_the_exception_only_cleanup_writes(
        bool isLoser,
        string work,
        string expected
    )
    {
        await using var s = new ScriptedFlow();
        await StopAsync(
            s,
            isLoser,
            async flow =>
            {
                void Write(string name) => flow.Write(new KvBatch().Set($"own_{name}", "1"u8));

                try
                {
                    try
                    {
                        await s.RunAsync(flow, work);
                        Write("result");
                        await s.RunAsync(flow, "next");
                    }
                    catch (OperationCanceledException)
                    {
                        Write("rethrown");
                        throw;
                    }
                }
                catch (OperationCanceledException) { }
                finally
                {
                    Write("finally");
                }

                Write("after");
            }
        );

        List<string> written = [];
        foreach (var name in "result rethrown finally after".Split(' '))
        {
            written.AddRange(
                await s.Flow.Host.Store("app").GetTextAsync($"own_{name}") is null ? [] : [name]
            );
        }

        Assert.Equal(expected, string.Join(' ', written));
    }

    [Theory]
    [InlineData(false, "slow")]
    [InlineData(false, "wait")]
    [InlineData(true, "slow")]
    [InlineData(true, "wait")]
    public async Task A_finally_block_without_await_writes(bool isLoser, string work)
    {
        await using var s = new ScriptedFlow();
        await StopAsync(
            s,
            isLoser,
            async flow =>
            {
                try
                {
                    await s.RunAsync(flow, work);
                }
                finally
                {
                    flow.Write(new KvBatch().Set("own_free", "1"u8));
                }
            }
        );

        Assert.Equal("1", await s.Flow.Host.Store("app").GetTextAsync("own_free"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_history_names_the_first_100_refused_steps(bool isLoser)
    {
        var names = Enumerable.Range(0, 101).Select(number => $"s{number}").ToList();
        await using var s = new ScriptedFlow();
        await StopAsync(
            s,
            isLoser,
            async flow =>
            {
                await using var held = new Held(() => s.RunAsync(flow, "free"));
                await s.RunAsync(flow, $"slow {string.Join('+', names)}");
            }
        );

        var history = await s.Flow.Workflows.ReadHistoryAsync(FlowHost.Function, "1");

        Assert.Equal(
            [
                "slow: ",
                .. names[..100].Select(name => $"{name}: The step was cancelled before it began."),
                "free: ",
            ],
            history!.Where(step => step.Kind == "step").Select(step => $"{step.Name}: {step.Error}")
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Conditional_cleanup_pauses_and_continues_behind_a_semaphore(bool isLoser)
    {
        await using var s = new ScriptedFlow();
        await StopAsync(
            s,
            isLoser,
            async flow =>
            {
                using var gate = new SemaphoreSlim(1);
                async Task FreeAsync(string name)
                {
                    await gate.WaitAsync();
                    await s.RunAsync(flow, $"wait {name}");
                    gate.Release();
                }

                var count = 0;
                try
                {
                    count = await flow.Step("slow", () => s.WorkAsync("slow"));
                }
                finally
                {
                    if (count > 0)
                    {
                        await flow.Sleep(Second);
                        await Task.WhenAll(FreeAsync("a"), FreeAsync("b"));
                    }
                }

                await s.RunAsync(flow, "next");
            }
        );

        Assert.Equal("slow a b", s.Log);
    }

    [Fact]
    public async Task Work_stops_after_a_rethrown_failure_and_a_swallowed_cancellation()
    {
        await using var s = new ScriptedFlow();
        await s.StartAsync(async flow =>
        {
            try
            {
                await RunAsync(flow, "failure", name => s.RunAsync(flow, $"slow{name}"));
            }
            catch (OperationCanceledException) { }

            await s.RunAsync(flow, "charge");
        });

        Assert.Equal("Cancelled slowa slowb", await s.CancelAsync());
    }

    private static async Task<string> StopAsync(
        ScriptedFlow s,
        bool isLoser,
        Func<WorkflowContext, Task> code
    )
    {
        await s.StartAsync(flow =>
            isLoser ? flow.Race(() => code(flow), () => flow.Sleep(Second * 2)) : code(flow)
        );
        return await (isLoser ? s.EndAsync() : s.CancelAsync());
    }

    private static async Task RunAsync(WorkflowContext flow, string shape, Func<string, Task> work)
    {
        async Task BothAsync(string first, string second)
        {
            await work(first);
            await work(second);
        }

        async Task RaceAsync()
        {
            await flow.Race(
                () => work("a"),
                async () =>
                {
                    await flow.Sleep(Second * 30);
                    await work("late");
                }
            );
            await work("b");
        }

        switch (shape)
        {
            case "loop":
                try
                {
                    await work("x");
                }
                finally
                {
                    foreach (var name in Twelve.Split(' '))
                    {
                        await work(name);
                    }
                }
                break;
            case "long":
                try
                {
                    await work("x");
                }
                finally
                {
                    await BothAsync("0", "1");
                    await BothAsync("2", "3");
                    await BothAsync("4", "5");
                    await BothAsync("6", "7");
                    await BothAsync("8", "9");
                    await BothAsync("10", "11");
                }
                break;
            case "conditional":
                var isDone = false;
                try
                {
                    await work("x");
                    isDone = true;
                }
                finally
                {
                    if (isDone)
                    {
                        await RaceAsync();
                    }
                }
                break;
            case "helper":
                try
                {
                    await BothAsync("x", "y");
                }
                finally
                {
                    await BothAsync("a", "b");
                }
                break;
            case "using":
                await using (new Held(() => BothAsync("a", "b")))
                {
                    await work("x");
                }
                break;
            case "nested":
                try
                {
                    try
                    {
                        await work("x");
                    }
                    finally
                    {
                        await work("a");
                    }
                    await work("y");
                }
                finally
                {
                    await work("b");
                }
                break;
            case "any":
                try
                {
                    await Task.WhenAny(work("x"), flow.Sleep(Second * 30));
                }
                finally
                {
                    await BothAsync("a", "b");
                }
                break;
            case "race":
                try
                {
                    await work("x");
                }
                finally
                {
                    await RaceAsync();
                }
                break;
            case "rethrow":
                try
                {
                    await BothAsync("x", "y");
                }
                catch (OperationCanceledException)
                {
                    // A trial has no result for this step.
                    var name = await flow.Step("find", () => Task.FromResult("b"));
                    await BothAsync("next", name.Trim());
                    throw;
                }
                break;
            case "failure":
                try
                {
                    try
                    {
                        await flow.Step("pay", Task () => throw new StepFailedException("No."));
                    }
                    catch (StepFailedException)
                    {
                        await BothAsync("a", "b");
                        throw;
                    }
                }
                catch (StepFailedException) { }
                break;
            default:
                try
                {
                    await BothAsync("x", "y");
                }
                catch (OperationCanceledException)
                {
                    await work("log");
                }
                break;
        }

        await work("next");
    }

    private sealed class Held(Func<Task> release) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync() => await release();
    }
}
