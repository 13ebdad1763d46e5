using System.Globalization;
using System.Text;
using System.Text.Json;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Serialization;
using Waverless.Simulation.Clusters;

namespace Waverless.Workflows.Clusters;

/// <summary>
/// Random workflows and the functions that they call, on one node. The steps depend only on the seed and
/// the id of the workflow, so that runs with and without faults have the same results. Each called
/// function and each compensation counts its effects in the store.
/// </summary>
/// <param name="seed">Determines the steps of all workflows.</param>
/// <param name="outside">Systems outside of the cluster, which the steps use.</param>
/// <param name="node">Node that runs the code.</param>
/// <param name="counters">Commit mode of the functions that count their calls.</param>
/// <param name="cachedFrom">Number of items from which a history stays in memory.</param>
internal sealed class RandomFlows(
    int seed,
    FlowOutside outside,
    ClusterSimNode node,
    CommitMode counters,
    int cachedFrom
)
{
    public const string Root = "flows/flow";
    private const string Child = "-child-";
    private const int DepthMax = 2;

    /// <summary>The apps and their numbers of partitions.</summary>
    public static SortedDictionary<string, int> Apps { get; } =
        new(StringComparer.Ordinal)
        {
            ["flows"] = 8,
            ["kids"] = 3,
            ["other"] = 1,
        };

    public ManagedFunctions Functions =>
        new(
            [.. WithWorkflow("flows"), .. WithWorkflow("kids"), Counter("other")],
            app => Apps[app]
        );

    private IEnumerable<FunctionRegistration> WithWorkflow(string app) =>
        [
            WorkflowFunction.Create(
                $"{app}/flow",
                async (flow, input) =>
                {
                    var result = await RunAsync(flow, JsonSerializer.Deserialize<int>(input.Span));
                    return InvocationResult.Completed(
                        JsonSerializer.SerializeToUtf8Bytes(result),
                        WebJson.MediaType
                    );
                },
                f =>
                    f.Writes("own_{}_{}")
                        .Sends($"{app}/count")
                        .FailsOn<InvalidOperationException>(),
                cachedFrom
            ),
            Counter(app),
            FunctionRegistration.ForDelegate(
                $"{app}/undo",
                UndoAsync,
                f => f.Rpc().Reads("undone_{}").Writes("undone_{}")
            ),
            FunctionRegistration.ForDelegate(
                $"{app}/same",
                IsSameAsync,
                f => f.Rpc().Reads("ticket_{}_{}").Writes("ticket_{}_{}")
            ),
            FunctionRegistration.ForDelegate(
                $"{app}/signal",
                SignalAsync,
                f => f.Rpc().Sends($"{app}/flow")
            ),
            FunctionRegistration.ForDelegate(
                $"{app}/refuse",
                RefuseAsync,
                f => f.Rpc().Writes("refused_{}_{}").Retry(attempts: 2)
            ),
        ];

    private FunctionRegistration Counter(string app) =>
        FunctionRegistration.ForDelegate(
            $"{app}/count",
            CountAsync,
            f => f.OnMessage().Reads("count_{}_{}").Writes("count_{}_{}").Commit(counters)
        );

    private async Task<string> RunAsync(WorkflowContext flow, int generation)
    {
        outside.Workflows.TryAdd(flow.Id, flow.Function.ToString());
        var plan = new Random(
            flow.Id.Aggregate((seed * 3) + generation, (hash, letter) => (hash * 8191) + letter)
        );
        var seen = new List<string>();
        var count = plan.Next(2, 8);
        for (var i = 0; i < count; i++)
        {
            var place = (generation * 100) + i;
            var name = $"{flow.Id}_{place}";
            flow.OnFailure(() => flow.Call("undo", name));
            seen.Add(await DoAsync(flow, name, place, plan));
        }

        switch (plan.Next(8))
        {
            case 0:
                throw new InvalidOperationException("planned");
            case 1:
                var root = flow.Id.Split(Child)[0];
                await StepAsync(
                    flow,
                    "hold",
                    (generation * 100) + count,
                    () => outside.Cancel(root)
                );
                await flow.WaitForEvent("never");
                break;
            case 2 when generation < 2:
                flow.ContinueAsNew(generation + 1);
                break;
        }

        return string.Join(',', seen);
    }

    private async Task<string> DoAsync(WorkflowContext flow, string name, int place, Random plan)
    {
        var pause = TimeSpan.FromMilliseconds(plan.Next(1_500));
        switch (plan.Next(flow.Id.Split(Child).Length > DepthMax ? 9 : 11))
        {
            case 0:
                // Each run of the step has another result. The workflow must see only one of them.
                var ticket = await StepAsync(flow, "ticket", place, outside.NextTicket);
                await flow.Call("same", $"{name} {ticket}");
                await flow.Sleep(pause);
                return $"same {await flow.Call<bool>("same", $"{name} {ticket}")}";
            case 1:
                return $"count {await flow.Call<int>("count", name)}";
            case 2:
                return $"other {await flow.Call<int>("other/count", name)}";
            case 3:
                flow.Write(
                    new KvBatch()
                        .Set($"own_{name}", "1"u8)
                        .Enqueue(
                            "count",
                            Encoding.UTF8.GetBytes(name),
                            new MessageOptions { PartitionKey = flow.Id }
                        )
                );
                await StepAsync(flow, "written", place, () => 0);
                await flow.Sleep(pause);
                return "written";
            case 4:
                var late = flow.WaitForEvent("never", pause);
                var branches = await Task.WhenAll(
                    BranchAsync(flow, "count", $"{name}a", place),
                    BranchAsync(flow, "other/count", $"{name}b", place)
                );
                return $"branches {branches.Sum()} {await late is null}";
            case 5:
                // The sender repeats the event, and the event can arrive before the wait begins.
                await StepAsync(flow, "ask", place, () => outside.Ask(flow.Id, $"e{place}"));
                return $"event {await flow.WaitForEvent<string>($"e{place}", TimeSpan.FromDays(9))}";
            case 6:
                // An event that an atomic function sends arrives exactly once.
                await flow.Call("signal", name);
                var first = await flow.WaitForEvent(name);
                return $"signal {first is not null} {await flow.WaitForEvent(name, pause) is null}";
            case 7:
                return $"retried {await StepAsync(flow, "flaky", place, () => outside.FailOnce(name))}";
            case 8:
                return await CatchAsync(flow.Call("refuse", name));
            case 9:
                return $"child({await flow.Call<string>("flow", 0)})";
            default:
                return await CatchAsync(flow.Call("kids/flow", 0));
        }
    }

    private async Task<int> BranchAsync(
        WorkflowContext flow,
        string function,
        string name,
        int place
    )
    {
        await StepAsync(flow, name, place, () => 0);
        return await flow.Call<int>(function, name);
    }

    private static async Task<string> CatchAsync(Task<InvocationResult> call)
    {
        try
        {
            return $"got({(await call).Text})";
        }
        catch (StepFailedException failure)
        {
            return $"failed({failure.Message})";
        }
    }

    private Task<int> StepAsync(WorkflowContext flow, string name, int place, Func<int> run)
    {
        var (id, key) = (flow.Id, flow.NewGuid());
        return flow.Step(
            name,
            async () =>
            {
                await outside.BeginStepAsync(node, id, name, place, key);
                return run();
            }
        );
    }

    private async Task<int> CountAsync(string name, FunctionContext context)
    {
        var text = await context.GetTextAsync($"count_{name}") ?? "0";
        var count = int.Parse(text, CultureInfo.InvariantCulture) + 1;
        await context.SetTextAsync($"count_{name}", count.ToString(CultureInfo.InvariantCulture));
        await outside.WorkAsync();
        return count;
    }

    private async Task UndoAsync(string name, FunctionContext context)
    {
        var parts = name.Split('_');
        var key = $"undone_{parts[0]}";
        await context.SetTextAsync(key, $"{await context.GetTextAsync(key)} {parts[1]}");
        await outside.WorkAsync();
    }

    /// <summary>Returns whether a ticket is the same as in the call before.</summary>
    private static async Task<bool> IsSameAsync(string text, FunctionContext context)
    {
        var parts = text.Split(' ');
        var key = $"ticket_{parts[0]}";
        var before = await context.GetTextAsync(key);

        // The tickets differ between simulations, so the second call replaces the ticket.
        await context.SetTextAsync(key, before is null ? parts[1] : "compared");
        return before == parts[1];
    }

    private static async Task SignalAsync(string name, FunctionContext context) =>
        await context.RaiseWorkflowEventAsync(
            $"{context.Address.App}/flow",
            name.Split('_')[0],
            name
        );

    private static async Task RefuseAsync(string name, FunctionContext context)
    {
        await context.SetTextAsync($"refused_{name}", "1");
        throw new InvalidOperationException("refused");
    }
}
