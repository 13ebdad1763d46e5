using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Processes.Support;
using Waverless.Workflows;

namespace Waverless.Processes;

/// <summary>Workflows call functions in WebAssembly and in a process as their steps.</summary>
public sealed class WorkflowCallTests : IDisposable
{
    private const string Flow = "flows/run";

    private const string ProcessManifest = """
        fns:
          echo: {rpc: }
          fail: {rpc: }
          exit: {rpc: }
          get:
            rpc:
            kvs: {'count_{}': [get]}
          lock:
            rpc:
            kvs: {'count_{}': [get, set]}
        """;

    private const string FaultsManifest = """
        fns:
          echo: {rpc: }
          fail: {rpc: }
          divide: {rpc: }
          spin:
            rpc:
            limits: {timeout: 200ms}
        """;

    private const string StoreManifest = """
        fns:
          get:
            rpc:
            kvs: {note_count: [get]}
          increment:
            rpc:
            kvs: {note_count: [get, set]}
        """;

    private readonly DirectoryInfo _guests = Directory.CreateTempSubdirectory("waverless-guests-");

    public void Dispose() => _guests.Delete(recursive: true);

    [Fact]
    public async Task Results_pass_between_WebAssembly_and_a_process()
    {
        await using var node = await StartAsync(async flow =>
        {
            var quotient = await TextAsync(flow, "faults/divide", "4");
            var echoed = await TextAsync(flow, "tested/echo", $"{quotient}0");
            return await TextAsync(flow, "faults/echo", $"{echoed}!");
        });

        var (workflow, calls) = await RunAsync(node);

        Assert.Equal("\"250!\"", workflow.Result?.Text);
        Assert.Equal(
            [("faults/divide", "25"), ("tested/echo", "250"), ("faults/echo", "250!")],
            calls.Select(call => (call.Name, Encoding.UTF8.GetString(call.Result.Span)))
        );
    }

    [Fact]
    public async Task WebAssembly_and_process_functions_receive_and_return_JSON_in_parallel()
    {
        await using var node = await StartAsync(async flow =>
        {
            var items = await Task.WhenAll(
                flow.Call<Item>("faults/echo", new Item("tea", 2)),
                flow.Call<Item>("tested/echo", new Item("milk", 3))
            );
            return string.Join(", ", items.Select(item => $"{item!.Count} {item.Name}"));
        });

        var (workflow, _) = await RunAsync(node);

        Assert.Equal("\"2 tea, 3 milk\"", workflow.Result?.Text);
    }

    [Fact]
    public async Task Calls_are_not_repeated_when_the_workflow_continues()
    {
        // Both functions increment a counter. The code runs again after each response.
        await using var node = await StartAsync(async flow =>
        {
            for (var round = 0; round < 3; round++)
            {
                await TextAsync(flow, "store/increment", "");
                await TextAsync(flow, "tested/lock", "count_a");
            }

            return $"{await TextAsync(flow, "store/get", "note_count")} "
                + await TextAsync(flow, "tested/get", "count_a");
        });

        var (workflow, _) = await RunAsync(node);

        Assert.Equal("\"3 3\"", workflow.Result?.Text);
    }

    [FullRunTheory]
    [InlineData("faults/fail", "", "this is why")]
    [InlineData("faults/divide", "0", "divide by zero")]
    [InlineData("faults/spin", "", "TimedOut")]
    [InlineData("tested/fail", "out of tea", "out of tea")]
    [InlineData("tested/exit", "3", "exit")]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter, LogId.FunctionOutput, LogId.ProcessEnded)]
    public async Task The_workflow_can_catch_a_failure_and_call_the_app_again(
        string function,
        string input,
        string error
    )
    {
        await using var node = await StartAsync(async flow =>
        {
            try
            {
                return await TextAsync(flow, function, input);
            }
            catch (StepFailedException failure)
            {
                return await TextAsync(flow, $"{function.Split('/')[0]}/echo", failure.Step!);
            }
        });

        var (workflow, calls) = await RunAsync(node);

        Assert.Equal($"\"{function}\"", workflow.Result?.Text);
        Assert.Contains(error, calls[0].Error);
    }

    [Theory]
    [InlineData("faults/fail")]
    [InlineData("tested/fail")]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter, LogId.FunctionOutput, LogId.WorkflowFailed)]
    public async Task A_failure_runs_compensations_in_WebAssembly_and_in_a_process(string function)
    {
        await using var node = await StartAsync(flow =>
        {
            flow.OnFailure(() => TextAsync(flow, "store/increment", ""));
            flow.OnFailure(() => TextAsync(flow, "tested/lock", "count_a"));
            return TextAsync(flow, function, "this is why");
        });

        var (workflow, calls) = await RunAsync(node);

        Assert.Equal(WorkflowState.Failed, workflow.State);
        Assert.Contains("this is why", workflow.Error);
        Assert.Equal([function, "tested/lock", "store/increment"], calls.Select(call => call.Name));
        Assert.All(calls[1..], call => Assert.Null(call.Error));
        Assert.Equal("1", await node.TextAsync("get", "count_a"));
    }

    private static async Task<string> TextAsync(
        WorkflowContext flow,
        string function,
        string input
    ) => (await flow.Call(function, (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(input))).Text;

    /// <summary>Copies a guest, with a manifest that lets other functions call it.</summary>
    private string CopyGuest(string name, string manifest)
    {
        var folder = _guests.CreateSubdirectory(name).FullName;
        File.Copy(
            Path.Combine(ProcessPackage.RepositoryRoot, "tests", "guests", name, "app.wasm"),
            Path.Combine(folder, "app.wasm")
        );
        File.WriteAllText(Path.Combine(folder, "app.yaml"), manifest);
        return folder;
    }

    private Task<ProcessNode> StartAsync(Func<WorkflowContext, Task<string>> code)
    {
        return ProcessNode.StartAsync(
            ProcessPackage.OfFunctions(ProcessManifest),
            add: waverless =>
                waverless
                    .Configure(options => options.AttemptsMax = 2)
                    .AddApps(CopyGuest("faults", FaultsManifest))
                    .AddApps(CopyGuest("store", StoreManifest))
                    .AddWorkflow<string, string>(Flow, (flow, _) => code(flow))
        );
    }

    private static async Task<(Workflow Workflow, WorkflowStep[] Calls)> RunAsync(ProcessNode node)
    {
        var workflows = node.Services.GetRequiredService<IWorkflows>();
        var id = await workflows.StartAsync(Flow);
        var workflow = await workflows.WaitAsync(Flow, id);
        var history = await workflows.ReadHistoryAsync(Flow, id);
        return (workflow!, [.. history!.Where(step => step.Kind == "call")]);
    }

    private sealed record Item(string Name, int Count);
}
