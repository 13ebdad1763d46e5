using Waverless.Hosting;
using Waverless.Workflows;

namespace Waverless.CrashNode;

/// <summary>
/// A workflow with a call, a timeout, a child and compensations. Its input is the path of a file, to which
/// each run of a step appends a line.
/// </summary>
internal static class Trip
{
    private const string Function = "flows/trip";
    private const string Id = "trip";

    public static void AddTo(IWaverlessBuilder waverless) =>
        waverless
            .AddWorkflow<string>(Function, TravelAsync, f => f.FailsOn<InvalidOperationException>())
            .AddWorkflow<string>("flows/leg", (flow, file) => StepAsync(flow, file, "child"));

    /// <summary>Starts the workflow unless it exists, and returns its state and error at its end.</summary>
    public static async Task<string> RunAsync(string file, IWorkflows workflows)
    {
        await workflows.StartAsync(Function, file, new WorkflowOptions { Id = Id });
        var ended = await workflows.WaitAsync(Function, Id);
        return $"{ended!.State}: {ended.Error}";
    }

    private static async Task TravelAsync(WorkflowContext flow, string file)
    {
        await StepAsync(flow, file, "first");
        flow.OnFailure(() => StepAsync(flow, file, "undo first"));
        await StepAsync(flow, file, "second");

        // These functions fail if they take effect twice, which changes the error of the workflow.
        await flow.Call("mark", Id);
        flow.OnFailure(() => flow.Call("undo", Id));
        await flow.WaitForEvent("never", TimeSpan.FromMilliseconds(5));
        await StepAsync(flow, file, "after timeout");
        await flow.Call("leg", file);
        await StepAsync(flow, file, "last");
        flow.OnFailure(() => StepAsync(flow, file, "undo last"));
        throw new InvalidOperationException("No room is left.");
    }

    private static Task StepAsync(WorkflowContext flow, string file, string name) =>
        flow.Step(name, ct => File.AppendAllLinesAsync(file, [name], ct));
}
