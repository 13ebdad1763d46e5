using System.Text;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Workflows;

/// <summary>
/// Runs random workflows on a simulated node. Their steps depend only on the number of the workflow, so
/// that runs with and without faults have the same results.
/// </summary>
internal sealed class FlowSimulation
{
    private const string Function = "app/flow";
    private readonly Sim _sim;
    private readonly int _count;
    private ILoadedApp? _loaded;

    public FlowSimulation(Sim sim, int count)
    {
        (_sim, _count) = (sim, count);
        var app = sim.App("app");
        app.Partitions = 3;
        app.Answers("flow", f => f.Workflow().Writes("own_{}_{}"), FlowAsync);
        app.Answers("count", f => f.Rpc().Reads("count_{}_{}").Writes("count_{}_{}"), CountAsync);
        app.Answers("undo", f => f.Rpc().Reads("undone_{}").Writes("undone_{}"), UndoAsync);
        sim.App("other")
            .Answers("count", f => f.OnMessage().Reads("n_{}").Writes("n_{}"), CountElsewhereAsync);
    }

    /// <summary>Number of times that each step of the user's code has run.</summary>
    public Dictionary<string, int> Steps { get; } = new(StringComparer.Ordinal);

    /// <summary>Starts workflows and sends the events that they wait for, until all have ended.</summary>
    public async Task DriveAsync(SimNode node)
    {
        var workflows = node.Node.Workflows;
        var open = Enumerable.Range(0, _count).Select(i => $"w{i}").ToList();
        while (open.Count > 0)
        {
            foreach (var id in open.ToList())
            {
                try
                {
                    await workflows.StartAsync(Function, id, new WorkflowOptions { Id = id });
                    var workflow = await workflows.FindAsync(Function, id);
                    if (workflow!.HasEnded)
                    {
                        open.Remove(id);
                    }

                    foreach (var wait in workflow.WaitsFor.Where(wait => wait.Contains("event 'e")))
                    {
                        await workflows.RaiseEventAsync(
                            Function,
                            id,
                            wait.Split('\'')[1],
                            $"go {id}"
                        );
                    }
                }
                catch (KvWriteException)
                {
                    // The next round tries again.
                }
            }

            await _sim.DelayAsync(50);
        }
    }

    /// <summary>Returns the states and results of the workflows, and all keys and values.</summary>
    public async Task<string> ReadAsync(SimNode node)
    {
        var text = new StringBuilder();
        for (var i = 0; i < _count; i++)
        {
            var workflow = await node.Node.Workflows.FindAsync(Function, $"w{i}");
            text.AppendLine($"w{i} {workflow!.State} {workflow.Result?.Text} {workflow.Error}");
        }

        foreach (
            var partition in node.Engine.Partitions.OrderBy(
                id => id.ToString(),
                StringComparer.Ordinal
            )
        )
        {
            var page = await node.Engine.ScanAsync(partition, KvRange.Prefix(""), default, default);
            Assert.Null(page.Next);
            foreach (var entry in page.Entries)
            {
                text.AppendLine($"{entry.Key}={Encoding.UTF8.GetString(entry.Value.Span)}");
            }
        }

        return text.ToString();
    }

    private static async ValueTask<InvocationResult> CountAsync(ScriptCall call)
    {
        var key = $"count_{call.Text.Trim('"')}";
        var count = int.Parse(await call.GetAsync(key) ?? "0");
        await call.SetAsync(key, $"{count + 1}");
        return InvocationResult.Completed(Encoding.UTF8.GetBytes($"\"{count + 1}\""));
    }

    private static async ValueTask<InvocationResult> CountElsewhereAsync(ScriptCall call)
    {
        var key = $"n_{call.Text.Trim('"')}";
        var count = int.Parse(await call.GetAsync(key) ?? "0");
        await call.SetAsync(key, $"{count + 1}");
        return InvocationResult.Completed(Encoding.UTF8.GetBytes($"\"{count + 1}\""));
    }

    private static async ValueTask<InvocationResult> UndoAsync(ScriptCall call)
    {
        var parts = call.Text.Trim('"').Split('_');
        var key = $"undone_{parts[0]}";
        await call.SetAsync(key, $"{await call.GetAsync(key)} {parts[1]}");
        return InvocationResult.Completed();
    }

    /// <summary>
    /// Runs the workflow in the runtime for .NET functions. Its cache survives crashes and rejected commits,
    /// so that it is often outdated.
    /// </summary>
    private async ValueTask<InvocationResult> FlowAsync(ScriptCall call)
    {
        if (_loaded is null)
        {
            var function = WorkflowFunction.Create(
                Function,
                async (flow, _) =>
                    InvocationResult.Completed(
                        Encoding.UTF8.GetBytes(await RunAsync(flow, flow.Id))
                    ),
                f => f.FailsOn<InvalidOperationException>(),
                cachedFrom: 6
            );
            var functions = new ManagedFunctions([function], _ => 1);
            _loaded = await _sim.LoadAsync(functions);
        }

        return await _loaded.InvokeAsync(call.Invocation, call.Host, call.Cancellation);
    }

    private async Task<string> RunAsync(WorkflowContext flow, string id)
    {
        var plan = new Random(id.Sum(letter => letter * 31));
        var seen = new List<string>();
        var steps = plan.Next(2, 9);
        for (var i = 0; i < steps; i++)
        {
            var name = $"{id}_{i}";
            flow.OnFailure(() => flow.Call("undo", (object)name));
            switch (plan.Next(id.Contains("child") ? 6 : 8))
            {
                case 0:
                    seen.Add(await StepAsync(flow, name, plan.Next(50)));
                    break;
                case 1:
                    seen.Add((await flow.Call<string>("count", name))!);
                    break;
                case 2:
                    seen.Add((await flow.Call<string>("other/count", name.Replace('_', '-')))!);
                    break;
                case 3:
                    await flow.Sleep(TimeSpan.FromMilliseconds(plan.Next(2_000)));
                    flow.Write(new KvBatch().Set($"own_{name}", "written"u8));
                    break;
                case 4:
                    var late = flow.WaitForEvent(
                        "never",
                        TimeSpan.FromMilliseconds(plan.Next(500))
                    );
                    var (pause, step) = (plan.Next(50), StepAsync(flow, $"{name}a", plan.Next(50)));
                    seen.AddRange(
                        await Task.WhenAll(
                            step,
                            StepAsync(flow, $"{name}b", pause),
                            flow.Call<string>("count", name)!
                        )
                    );
                    seen.Add($"{(await late)?.Length}");
                    break;
                case 5:
                    await flow.Sleep(TimeSpan.Zero);
                    break;
                case 6:
                    seen.Add((await flow.WaitForEvent<string>($"e{i}", TimeSpan.FromDays(9)))!);
                    break;
                default:
                    seen.Add((await flow.Call("flow", (object)"child")).Text);
                    break;
            }
        }

        return plan.Next(4) == 0 && !id.Contains("child")
            ? throw new InvalidOperationException("planned")
            : string.Join(',', seen);
    }

    private Task<string> StepAsync(WorkflowContext flow, string name, int milliseconds) =>
        flow.Step(
            name,
            async () =>
            {
                Steps[name] = Steps.GetValueOrDefault(name) + 1;
                await _sim.DelayAsync(milliseconds);
                return name;
            }
        );
}
