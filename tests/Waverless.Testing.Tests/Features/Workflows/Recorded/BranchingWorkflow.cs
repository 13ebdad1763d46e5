using Microsoft.Extensions.DependencyInjection;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>
/// A workflow whose result shows the order of its branches and all its values. This file compiles with every
/// release, and the files <c>branches-*.txt</c> are the output of <see cref="RecordAsync"/>.
/// </summary>
internal static class BranchingWorkflow
{
    /// <summary>Returns the result, followed by the records from before the last event.</summary>
    public static async Task<string[]> RecordAsync()
    {
        await using var host = await StartAsync("");
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        await workflows.StartAsync("app/flow", "", new WorkflowOptions { Id = "1" });
        await workflows.RaiseEventAsync("app/flow", "1", "early", "tea");
        await host.AdvanceAsync(TimeSpan.FromHours(1));
        var records = await CancelledWorkflows.ExportAsync(host);
        return [await FinishAsync(host, ""), .. records];
    }

    /// <summary>Starts a host in which all functions were renamed with a suffix, if there is one.</summary>
    public static Task<WaverlessTestHost> StartAsync(string suffix) =>
        WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddWorkflow<string, string>(
                    $"app/flow{suffix}",
                    (flow, _) => RunAsync(flow, suffix),
                    f => f.FormerNames(suffix == "" ? [] : ["flow"])
                )
                .AddWorkflow<string, string>(
                    $"app/child{suffix}",
                    async (flow, _) => $"{flow.NewGuid()} {await flow.WaitForEvent<string>("go")}",
                    f => f.FormerNames(suffix == "" ? [] : ["child"])
                )
                .AddFunction(
                    $"app/twice{suffix}",
                    (int number) => 2 * number,
                    f => f.OnMessage().FormerNames(suffix == "" ? [] : ["twice"])
                )
        );

    public static async Task<string> FinishAsync(WaverlessTestHost host, string suffix)
    {
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        var child = (await workflows.ReadHistoryAsync($"app/flow{suffix}", "1"))!.Max(step =>
            step.Child
        )!;
        await workflows.RaiseEventAsync($"app/child{suffix}", child, "go", "late");
        await host.RunUntilIdleAsync();
        var ended = await workflows.FindAsync($"app/flow{suffix}", "1");
        return $"{ended!.State} {ended.Result?.Text}{ended.Error}";
    }

    private static async Task<string> RunAsync(WorkflowContext flow, string suffix)
    {
        List<string> seen =
        [
            $"{flow.Version(2)} {flow.Changed("a")} {flow.NewGuid()} {flow.Random.Next()}",
        ];
        using var gate = new SemaphoreSlim(2);
        var shared = flow.Sleep(TimeSpan.FromMinutes(1));

        async Task BranchAsync(int number)
        {
            await shared;
            await gate.WaitAsync();
            seen.Add($"{await flow.Step($"enter {number}", () => Task.FromResult(number))}");
            gate.Release();
            await Task.Yield();
            seen.Add(
                $"{await flow.Call<int>($"twice{suffix}", number).ConfigureAwait(number % 2 == 0)}"
            );
            await flow.Sleep(TimeSpan.FromMinutes(5 - number));
            seen.Add($"{number} at {flow.Now.Minute}");
        }

        await Task.WhenAll(Enumerable.Range(0, 4).Select(BranchAsync));
        var timeout = flow.WaitForEvent("never", TimeSpan.FromMinutes(1));
        seen.Add($"{await Task.WhenAny(flow.Sleep(TimeSpan.FromMinutes(2)), timeout) == timeout}");
        try
        {
            await flow.Step(
                "fail",
                () => Task.FromException(new IOException()),
                new StepOptions { Attempts = 2 }
            );
        }
        catch (StepFailedException)
        {
            seen.Add($"{await flow.WaitForEvent<string>("early")}");
        }

        seen.Add($"{await flow.Call<string>($"child{suffix}", "")}");
        seen.Add($"{await flow.Call<int>($"twice{suffix}", 21)} {flow.NewGuid()}");
        return string.Join(", ", seen);
    }
}
