using System.Text;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Serialization;
using Waverless.Simulation.Clusters;
using Waverless.Workflows;

namespace Waverless.Simulation.BadDay;

/// <summary>What the code of a job, a step or a workflow does.</summary>
internal enum Conduct
{
    Works,
    Throws,
    ExhaustsMemory,

    /// <summary>Waits until its token is cancelled.</summary>
    Hangs,

    /// <summary>Returns without an error when its token is cancelled.</summary>
    StopsEarly,

    /// <summary>Takes no token, and returns after its timeout.</summary>
    ReturnsLate,

    /// <summary>Takes no token, and returns when the outage ends.</summary>
    Blocks,

    /// <summary>Asks for a later retry until the outage ends.</summary>
    Waits,

    /// <summary>Ends the process.</summary>
    Exits,
}

/// <summary>Functions that do what their payload says: "conduct number padding".</summary>
internal sealed class BadDayApp(ClusterSim sim)
{
    public const int Attempts = 3;
    public const int JobFunctions = 4;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly TaskCompletionSource _outage = new();

    /// <summary>Number of runs by the number in the payload.</summary>
    public Dictionary<int, int> Runs { get; } = [];

    public int Deaths { get; private set; }

    /// <summary>The nodes that may run jobs. Null for all nodes.</summary>
    public int[]? Workers { get; init; }

    public void EndOutage() => _outage.SetResult();

    public ManagedFunctions CreateFunctions(ClusterSimNode node) =>
        new(
            [
                .. Enumerable.Range(0, JobFunctions).Select(number => Job(node, $"job{number}")),
                Job(node, "stuck"),
                Workflow(node, "step", isInStep: true),
                Workflow(node, "code", isInStep: false),
            ],
            _ => 1
        );

    private static FunctionBuilder Declare(FunctionBuilder function) =>
        function.Timeout(Timeout).Retry(Attempts, Timeout, Timeout, RetryJitter.None);

    private FunctionRegistration Job(ClusterSimNode node, string name) =>
        FunctionRegistration.ForContext(
            $"day/{name}",
            async context =>
            {
                var order = Encoding.UTF8.GetString(context.Payload.Bytes);
                var key = $"done_{await ActAsync(node, order, () => context.CancellationToken)}";
                await context.SetTextAsync(key, $"{await context.GetTextAsync(key)}x");
                return InvocationResult.Completed();
            },
            f =>
                Declare(Workers is null ? f : f.Affinity(null, nodeIds: Workers))
                    .OnMessage()
                    .Reads("done_{}")
                    .Writes("done_{}")
        );

    private FunctionRegistration Workflow(ClusterSimNode node, string name, bool isInStep) =>
        WorkflowFunction.Create(
            $"day/{name}",
            (WorkflowContext flow, string order) => FlowAsync(node, flow, order, isInStep),
            WebJson.TypeOf<string>(),
            f => Declare(f)
        );

    private async Task FlowAsync(
        ClusterSimNode node,
        WorkflowContext flow,
        string order,
        bool isInStep
    )
    {
        await flow.Step("first", () => Task.FromResult(1));
        if (!isInStep && order.StartsWith(nameof(Conduct.Exits), StringComparison.Ordinal))
        {
            Exit(node);
        }

        await flow.Step("act", ct => ActAsync(node, order, () => ct));
    }

    private async Task<int> ActAsync(
        ClusterSimNode node,
        string order,
        Func<CancellationToken> token
    )
    {
        var words = order.Split(' ');
        var number = int.Parse(words[1]);
        Runs[number] = Runs.GetValueOrDefault(number) + (node.IsAlive ? 1 : 0);
        await sim.Loop.DelayAsync(number % 5 * 0.1);
        switch (Enum.Parse<Conduct>(words[0]))
        {
            case Conduct.Throws:
                throw new IOException("The code has a bug.");
            case Conduct.ExhaustsMemory:
                GC.KeepAlive(new byte[int.MaxValue]);
                break;
            case Conduct.Hangs:
                await new TaskCompletionSource().Task.OrCancelledAsync(token());
                break;
            case Conduct.StopsEarly:
                while (!token().IsCancellationRequested)
                {
                    await sim.Loop.DelayAsync(0.3);
                }

                break;
            case Conduct.ReturnsLate:
                await sim.Loop.DelayAsync(2 * Timeout);
                break;
            case Conduct.Blocks:
                await _outage.Task;
                break;
            case Conduct.Waits when !_outage.Task.IsCompleted:
                Runs[number]--;
                throw new RetryLaterException(TimeSpan.FromSeconds(20));
            case Conduct.Exits:
                Exit(node);
                await new TaskCompletionSource().Task;
                break;
        }

        return number;
    }

    private void Exit(ClusterSimNode node)
    {
        if (node.IsAlive)
        {
            Deaths++;
            sim.Crash(node.Id);
        }
    }
}
