using Waverless.Apps;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Lifecycles;

/// <summary>Applies operations to a simulated node that runs the <see cref="LifecycleApp"/>.</summary>
internal sealed class LifecycleNode(Sim sim, bool isKeyed)
{
    public static readonly string[] WorkflowIds = ["w0", "w1"];
    public static readonly string[] TimerNames = ["hourly", "once", "nightly"];

    private readonly LifecycleApp _app = new(isKeyed);
    private readonly Dictionary<string, string> _jobs = [];
    private SimNode _node = null!;
    private int _partitions = isKeyed ? 3 : 1;

    private string Order => $"shop/{_app.NameOf("order")}";

    private ITimers Timers =>
        isKeyed ? _node.Node.Timers("shop").ForKey("acme") : _node.Node.Timers("shop");

    public async Task BootAsync()
    {
        sim.Settings = new() { Limits = sim.Settings.Limits.SetItem("mail", RateOf(10_000)) };
        var functions = new ManagedFunctions(
            _app.CreateFunctions(),
            app => app == "shop" && !isKeyed ? _partitions : 1
        )
        {
            Change = app => app.Name == "shop" ? app with { Partitions = _partitions } : app,
        };
        _node?.Crash();
        _node = await sim.BootAsync(functions);
    }

    /// <inheritdoc cref="LifecycleModel.Apply"/>
    public async Task<bool?> ApplyAsync(Operation operation, string label)
    {
        var (verb, target, number, isFromFunction) = operation;
        var (node, time) = (_node.Node, number * LifecycleApp.Hour);
        var key = isKeyed ? $"tenant{sim.Random.Next(3)}" : null;
        if (verb is Verb.Start or Verb.Restart)
        {
            // An id keeps its key.
            key = (await node.Workflows.FindAsync(Order, target))?.PartitionKey ?? key;
        }

        var options = new WorkflowOptions
        {
            Id = target,
            Delay = time,
            RestartIfEnded = verb == Verb.Restart,
            PartitionKey = key,
        };
        switch (verb)
        {
            case var _ when isFromFunction:
                _app.Request = context =>
                    verb == Verb.Signal
                        ? context.RaiseWorkflowEventAsync(Order, target, "go").AsTask()
                    : verb == Verb.Cancel ? context.CancelWorkflowAsync(Order, target).AsTask()
                    : UnlessTakenAsync(verb, context.StartWorkflowAsync(Order, label, options));
                Assert.Null((await _node.CallAsync("shop/request")).Error);
                break;
            case Verb.Start or Verb.Restart:
                await UnlessTakenAsync(verb, node.Workflows.StartAsync(Order, label, options));
                break;
            case Verb.Signal or Verb.WinRace:
                return await node.Workflows.RaiseEventAsync(
                    Order,
                    target,
                    verb == Verb.Signal ? "go" : "win"
                );
            case Verb.Cancel:
                return await node.Workflows.CancelAsync(Order, target);
            case Verb.Terminate:
                return await node.Workflows.TerminateAsync(Order, target);
            case Verb.Enqueue:
                var next = _app.NameOf("clean");
                _jobs[target] = await node.Jobs.EnqueueTextAsync(
                    $"shop/{_app.NameOf("job")}",
                    target,
                    new JobOptions
                    {
                        Delay = time,
                        Then = next,
                        OnFailure = next,
                        PartitionKey = key,
                    }
                );
                break;
            case Verb.CancelJob:
                return await node.Jobs.CancelAsync(_jobs[target]);
            case Verb.SetTimer:
                var timer = new NamedTimer(
                    target,
                    _app.NameOf(target == "nightly" ? "batch" : "tick"),
                    target == "once"
                        ? FunctionTimer.Once(sim.Time.GetUtcNow() + time)
                        : FunctionTimer.Every(time)
                );
                Assert.True((await Timers.SetAsync(timer.WithText(target))).IsCommitted);
                break;
            case Verb.DeleteTimer:
                Assert.True((await Timers.DeleteAsync(target)).IsCommitted);
                break;
            case Verb.Pause:
                await node.RuleStore.ChangeAsync(
                    new("shop", _app.NameOf(target), null),
                    rule => rule with { IsPaused = number > 0 },
                    default
                );
                break;
            case Verb.Limit:
                await node.RuleStore.ChangeLimitAsync(
                    "mail",
                    _ => number > 0 ? RateOf(1) : null,
                    default
                );
                break;
            case Verb.Break:
                _app.IsBroken = number > 0;
                break;
            case Verb.Hold when number > 0:
                _app.Hold ??= new();
                break;
            case Verb.Hold:
                _app.Hold?.SetResult();
                _app.Hold = null;
                break;
            case Verb.Wait:
                sim.Time.Advance(time);
                break;
            default:
                _app.Renames += verb == Verb.Rename ? 1 : 0;
                _partitions = verb == Verb.Repartition ? number : _partitions;
                await BootAsync();
                break;
        }

        return null;
    }

    /// <summary>Lets all work run.</summary>
    /// <param name="crashAt">Number of the commit at which the node crashes and restarts. 0 for none.</param>
    public async Task SettleAsync(int crashAt)
    {
        _node.Engine.CrashBefore = (_, _) => --crashAt == 0;
        do
        {
            await (_node.IsDead ? BootAsync() : Task.CompletedTask);
            await sim.DelayAsync(3_000);
        } while (_node.IsDead || _node.Node.Layouts.Changes.Any());

        _node.Engine.CrashBefore = null;
        Assert.Equal(_partitions, _node.Node.Catalog.Current.Apps["shop"].Partitions.Count);
    }

    public async Task<List<string>> ReadFactsAsync()
    {
        var effects = (await _node.Store("log").GetTextAsync("effects") ?? "").Split(' ').Skip(1);
        List<string> facts =
        [
            .. effects
                .Concat(_app.Steps)
                .CountBy(one => one)
                .Select(one => $"{one.Key} x{one.Value}"),
        ];
        foreach (var id in WorkflowIds)
        {
            facts.AddRange(
                await _node.Node.Workflows.FindAsync(Order, id) is { } found
                    ? [$"{id} {found.State}"]
                    : []
            );
        }

        foreach (var (name, id) in _jobs)
        {
            facts.AddRange(
                await _node.Node.Jobs.FindAsync(id) is { } found ? [$"{name} {found.State}"] : []
            );
        }

        foreach (var name in TimerNames)
        {
            facts.AddRange(await Timers.GetAsync(name) is null ? [] : [$"{name} is set"]);
        }

        return facts;
    }

    private static LimitSettings RateOf(int count) =>
        new() { Rate = new(count, TimeSpan.FromSeconds(1)) };

    // Each start has its own input, so a start whose id is taken is refused. It has no effect either way.
    private static async Task UnlessTakenAsync(Verb verb, ValueTask<string> start)
    {
        try
        {
            await start;
        }
        catch (Exception refused)
            when (verb == Verb.Start
                && refused
                    is KvWriteException { Result.Rejection: CommitRejection.IdempotencyKeyReused }
                        or InvocationRefusedException
                        {
                            Status: InvocationStatus.IdempotencyKeyReused
                        }
            ) { }
    }
}
