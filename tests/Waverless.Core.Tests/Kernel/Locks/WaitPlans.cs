using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Workflows;

namespace Waverless.Locks;

/// <summary>
/// Runs plans such as <c>row:1 lock:a key:a gated:row:2+key:b</c> in functions and in steps. Each plan has
/// an id as its first word, and commits itself under that id.
/// </summary>
internal sealed class WaitPlans
{
    private readonly Sim _sim;
    private readonly SimRows _rows;
    private readonly Dictionary<string, string[]> _steps = [];
    private ILoadedApp _flows = null!;
    private SimNode _node = null!;

    public WaitPlans(Sim sim)
    {
        (_sim, _rows) = (sim, new(sim));
        sim.Settings = sim.Settings with
        {
            Limits = sim.Settings.Limits.Add("api", new() { Concurrency = 1 }),
        };
        sim.App("app")
            .Answers(
                "flow",
                f => WithKeys(f).Workflow(),
                call => _flows.InvokeAsync(call.Invocation, call.Host, call.Cancellation)
            )
            .Function("run", f => WithKeys(f).Post().Rpc(), RunAsync)
            .Function("gated", f => WithKeys(f).Rpc().Concurrency(2), RunAsync)
            .Function("limited", f => WithKeys(f).Rpc().Limit("api"), RunAsync);

        static FunctionBuilder WithKeys(FunctionBuilder f) => f.Reads("k_{}").Writes("k_{}");
    }

    /// <summary>Number of runs of each id.</summary>
    public Dictionary<string, int> Runs { get; } = [];

    /// <summary>Whether a run has started with claims, and whether one has had the commit right.</summary>
    public (bool Claims, bool CommitRight) HasUsed { get; private set; }

    /// <summary>Whether a called function has started while a run had the commit right.</summary>
    public bool HasBlockedCallee { get; private set; }

    /// <summary>Runs a story, and then compares the keys with the plans that have committed.</summary>
    public void Tell(Func<Task> story) =>
        _sim.Run(async () =>
        {
            var functions = new ManagedFunctions(
                [
                    WorkflowFunction.Create(
                        "app/flow",
                        async (flow, _) =>
                        {
                            await Task.WhenAll(
                                _steps[flow.Id].Select(plan => StepAsync(flow, plan)).ToArray()
                            );
                            return InvocationResult.Completed();
                        },
                        configure: null
                    ),
                ],
                _ => 1
            );
            _flows = await _sim.LoadAsync(functions);
            _node = await _sim.BootAsync();
            await story();
            List<string> done = [];
            foreach (var id in Runs.Keys)
            {
                done.AddRange((await ReadAsync(id) ?? "").Split(' '));
            }

            foreach (var key in "abc")
            {
                Assert.Equal(
                    done.Count(word => word == $"key:{key}"),
                    (await ReadAsync($"{key}"))?.Length ?? 0
                );
            }
        });

    public async Task<string?> ReadAsync(string name) =>
        await _node.Store("app").GetTextAsync($"k_{name}");

    /// <summary>Runs a plan in a function. Returns the error, or null.</summary>
    public async Task<string?> CallAsync(string plan) =>
        (await _node.CallAsync("app/run", plan)).Error;

    /// <summary>Runs plans in parallel steps of one workflow. Returns the error, or null.</summary>
    public async Task<string?> FlowAsync(params string[] plans)
    {
        var id = $"w{_steps.Count}";
        _steps[id] = plans;
        await _node.Node.Workflows.StartAsync("app/flow", id, new WorkflowOptions { Id = id });
        Workflow? workflow;
        do
        {
            await _sim.DelayAsync(200);
            workflow = await _node.Node.Workflows.FindAsync("app/flow", id);
        } while (!workflow!.HasEnded);

        return workflow.Error;
    }

    private Task<string> StepAsync(WorkflowContext flow, string plan) =>
        flow.Step(
            "plan",
            async () =>
            {
                var step = JoinedService.Current!;
                await RunAsync(new(step.Call, step.Host, default), plan);
                return "";
            }
        );

    private Task RunAsync(ScriptCall call) => RunAsync(call, call.Text);

    private async Task RunAsync(ScriptCall call, string plan)
    {
        var (host, words) = ((InvocationHost)call.Host, plan.Split(' '));
        var (run, id) = (host.Run, words[0]);
        Runs[id] = Runs.GetValueOrDefault(id) + 1;
        run.Function.HasExternalTransaction = true;
        HasUsed = (HasUsed.Claims, HasUsed.CommitRight || !run.Contention.CommitRights.IsEmpty);
        HasBlockedCallee |= run.Call.CallDepth > 0 && !run.Contention.CommitRights.IsEmpty;
        if (run.Call.FirstClaims is { PrecedeStart: true } claims)
        {
            HasUsed = (true, HasUsed.CommitRight);
            await host.TakeAsync(claims, call.Cancellation);
        }

        foreach (var (index, word) in words.Index().Skip(1))
        {
            var (verb, name) = (word.Split(':')[0], word.Split(':', 2)[1]);
            switch (verb)
            {
                case "row":
                    await _rows.LockAsync(run, name);
                    break;
                case "key":
                    await call.SetAsync($"k_{name}", await call.GetAsync($"k_{name}") + "x");
                    break;
                case "lock":
                    host.Unlock(await call.LockAsync($"k_{name}"));
                    break;
                case "conflicts":
                    if (Runs[id] <= int.Parse(name))
                    {
                        await call.SetAsync("k_d", await call.GetAsync("k_d") + "x");
                        await call.CallAsync("app/run", "writer key:d");
                    }

                    break;
                case "sleep":
                    await _sim.DelayAsync(int.Parse(name));
                    break;
                default:
                    // The calls of a step are not recorded, so each run makes new ones.
                    var inner =
                        $"{id}-{index}-{(run.IsNested ? Runs[id] : 0)} {name.Replace('+', ' ')}";
                    if (await call.CallAsync($"app/{verb}", inner) is { IsCompleted: false } failed)
                    {
                        throw new InvocationRefusedException(
                            InvocationStatus.Failed,
                            failed.Error!
                        );
                    }

                    break;
            }

            await _sim.DelayAsync(_sim.Random.Next(1, 5));
        }

        await call.SetAsync($"k_{id}", plan);
    }
}
