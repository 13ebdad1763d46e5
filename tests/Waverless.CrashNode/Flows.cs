using System.Globalization;
using Waverless.Hosting;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.CrashNode;

/// <summary>
/// Workflows of two steps, a pause and two calls. Each third one fails at the end and is compensated.
/// </summary>
internal static class Flows
{
    public static void AddTo(IWaverlessBuilder waverless) =>
        waverless
            .AddWorkflow(
                "flows/book",
                async (WorkflowContext flow, string id) => await BookAsync(flow, id),
                f => f.FailsOn<InvalidOperationException>()
            )
            .AddFunction(
                "flows/mark",
                MarkAsync,
                f => f.OnMessage().Reads("marked_{}").Writes("marked_{}")
            )
            .AddFunction(
                "flows/undo",
                UndoAsync,
                f => f.OnMessage().Reads("undone_{}").Writes("undone_{}")
            )
            .AddFunction(
                "flows/audit",
                AuditAsync,
                f => f.Get().Reads("marked_{}").Reads("undone_{}")
            );

    public static async Task<string> StartAsync(string id, IWorkflows workflows) =>
        await workflows.StartAsync("flows/book", id, new WorkflowOptions { Id = id });

    private static async Task BookAsync(WorkflowContext flow, string id)
    {
        var one = await flow.Step("one", () => Task.FromResult(Guid.NewGuid()));
        await flow.Step("between", () => Task.CompletedTask);
        await flow.Call("mark", id);
        flow.OnFailure(() => flow.Call("undo", id));
        await flow.Sleep(TimeSpan.FromMilliseconds(5));
        await flow.Step("two", () => Task.FromResult(one));
        if (int.Parse(id, CultureInfo.InvariantCulture) % 3 == 0)
        {
            throw new InvalidOperationException("No room is left.");
        }
    }

    // A second call for the same id fails, and its dead letter fails the test.
    private static async Task MarkAsync(string id, FunctionContext context) =>
        await OnceAsync(context, $"marked_{id}");

    private static async Task UndoAsync(string id, FunctionContext context) =>
        await OnceAsync(context, $"undone_{id}");

    private static async Task OnceAsync(FunctionContext context, string mark)
    {
        if (!await Marks.TryAsync(context, mark))
        {
            throw new InvalidOperationException($"{mark} exists already");
        }
    }

    private static async Task<string> AuditAsync(FunctionContext context) =>
        $"{await Marks.ListAsync(context, "marked_")};{await Marks.ListAsync(context, "undone_")}";
}
