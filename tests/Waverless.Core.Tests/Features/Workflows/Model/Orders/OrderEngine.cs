using System.Buffers;
using System.Text;
using Waverless.Invocations;
using Waverless.Outputs;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Search;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Workflows.Orders;

/// <summary>Runs the programs of orders on a simulated node.</summary>
internal sealed class OrderEngine(Sim sim, Dictionary<string, OrderPart> parts, int cachedFrom)
{
    private SimNode? _node;

    public PaymentProvider Provider { get; } = new();

    /// <summary>The workflows whose code has run, by their names in the model.</summary>
    public Dictionary<string, (string Function, string Id)> Flows { get; } = [];

    public NodeWorkflows Workflows => _node!.Node.Workflows;

    public BulkActions Bulk { get; private set; } = null!;

    public static string TextOf(ReadOnlyMemory<byte> bytes) =>
        Encoding.UTF8.GetString(bytes.Span).Trim('"');

    public string? NameOf(string id) => Flows.FirstOrDefault(flow => flow.Value.Id == id).Key;

    /// <summary>Crashes the node, if there is one, and starts another.</summary>
    public async Task BootAsync()
    {
        FunctionRegistration[] functions =
        [
            .. OrderGenerator.Apps.Select(app =>
                WorkflowFunction.Create($"{app}/flow", RunAsync, null, cachedFrom)
            ),
            FunctionRegistration.ForContext("bank/work", WorkAsync, f => f.OnMessage()),
        ];
        _node?.Crash();
        _node = await sim.BootAsync(new ManagedFunctions(functions, _ => 2));
        var node = _node.Node;
        Bulk = new(() =>
            new(
                node.Commits,
                node.Readiness,
                new(node.Jobs, node.DeadLetters, (Events.DeadLetters)node.OwnDeadLetters),
                new(node.Commits, node.Workflows),
                null
            )
        );
    }

    private async Task<InvocationResult> RunAsync(WorkflowContext flow, ReadOnlyMemory<byte> input)
    {
        var program = parts[TextOf(input)];
        if (NameOf(flow.Id) is null)
        {
            var runs = Flows.Keys.Count(name => name.Split('#')[0] == program.Name);
            Flows[$"{program.Name}#{runs}"] = (program.Function, flow.Id);
        }

        foreach (var part in program.Parts)
        {
            foreach (var earlier in program.UndoneBefore(part))
            {
                flow.OnFailure(() => PerformAsync(flow, earlier.Undo!));
            }

            try
            {
                await RunAsync(flow, part);
            }
            catch (StepFailedException) when (part.Fallback is not null)
            {
                await RunAsync(flow, part.Fallback);
                if (part.IsRethrown)
                {
                    throw;
                }
            }
        }

        return InvocationResult.Completed();
    }

    private async Task RunAsync(WorkflowContext flow, OrderPart part)
    {
        if (part.Undo is null || part.Form == UndoForm.OnFailureAtEnd)
        {
            await PerformAsync(flow, part);
        }
        else if (part.Form == UndoForm.Compensable)
        {
            await flow.Compensable(
                () => PerformAsync(flow, part),
                () => PerformAsync(flow, part.Undo)
            );
        }
        else if (part.Form == UndoForm.OnFailureBefore)
        {
            flow.OnFailure(() => PerformAsync(flow, part.Undo));
            await PerformAsync(flow, part);
        }
        else
        {
            await PerformAsync(flow, part);
            if (part.Form == UndoForm.OnFailureAfterOutput)
            {
                await flow.AppendOutput("done");
            }
            else if (part.Form == UndoForm.OnFailureAfterStep)
            {
                await flow.Step("mail", () => Task.CompletedTask);
            }

            flow.OnFailure(() => PerformAsync(flow, part.Undo));
        }
    }

    private Task PerformAsync(WorkflowContext flow, OrderPart part)
    {
        switch (part.Kind)
        {
            case PartKind.Parallel:
                return Task.WhenAll(part.Parts.Select(branch => RunAsync(flow, branch)));
            case PartKind.Wait:
                return flow.WaitForEvent(part.Name);
            case PartKind.Workflow:
                return flow.Call(part.Function, part.Name);
            case PartKind.Call:
                return flow.Call("bank/work", $"{part.Name} {flow.Id} {flow.NewGuid()}");
            default:
                Guid? key = part.HasGuid ? flow.NewGuid() : null;
                return flow.Step(
                    part.Name,
                    async () =>
                    {
                        if (!await RequestAsync(part, flow.Id, $"{key ?? flow.IdempotencyKey}"))
                        {
                            throw new StepFailedException("The provider is down.");
                        }
                    }
                );
        }
    }

    private async ValueTask<InvocationResult> WorkAsync(FunctionContext context)
    {
        var words = TextOf(context.Payload.Bytes.ToArray()).Split(' ');
        return await RequestAsync(parts[words[0]], words[1], words[2])
            ? InvocationResult.Completed()
            : InvocationResult.Fail(InvocationStatus.BadPayload, "The provider is down.");
    }

    private async Task<bool> RequestAsync(OrderPart effect, string id, string key)
    {
        await sim.DelayAsync(effect.DurationMs);
        return Provider.Request(NameOf(id)!, effect, key);
    }
}
