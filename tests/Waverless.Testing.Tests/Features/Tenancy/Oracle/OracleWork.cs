using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;
using Waverless.Timers;
using Waverless.Workflows;
using static Waverless.Testing.Tenancy.OracleHost;

namespace Waverless.Testing.Tenancy;

/// <summary>Starts, controls or lists work: with the context if given, else with services.</summary>
internal sealed class OracleWork(
    OracleOperation operation,
    IServiceProvider services,
    FunctionContext? context,
    List<(string Tenant, string Id)> jobIds,
    DateTimeOffset now
)
{
    private const string Flow = "crm/flow";
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(80);

    private string Id => $"id{operation.Id}";

    private byte[] Value => Encoding.UTF8.GetBytes(operation.Value);

    private string Target =>
        ((string[])["crm/work", "crm/batch", "other/work"])[operation.Number / 8 % 3];

    private ITimers Timers => services.GetRequiredKeyedService<ITimers>("crm");

    public Task<string> RunAsync() =>
        operation.Kind switch
        {
            OracleKind.Call => CallAsync("other/swap", "", operation.IsOdd ? Id : null),
            OracleKind.Guest => operation.Variant switch
            {
                0 or 1 => CallAsync("guest/set", $"note_{Id}={operation.Value}"),
                2 => CallAsync("guest/delete", $"note_{Id}"),
                3 => CallAsync("guest/increment", ""),
                _ => CallAsync("guest/get", $"note_{Id}"),
            },
            OracleKind.Pause => PauseAsync(Get<IFlowControl>(), FlowTarget.ForFunction(Target)),
            OracleKind.Send => CommitAsync(
                new KvBatch().Enqueue(
                    Target,
                    Value,
                    (operation.Variant % 3) switch
                    {
                        0 => new MessageOptions { OrderingKey = Id },
                        1 => new MessageOptions { Delay = Delay },
                        _ => new MessageOptions { Debounce = new(Id, Delay, 4 * Delay) },
                    }
                )
            ),
            OracleKind.SendOnce => CommitAsync(
                operation.Caller == OracleCaller.Host
                    ? new KvBatch { IdempotencyKey = Id }.Enqueue("work", Value)
                    : new KvBatch().Enqueue(
                        Target,
                        Encoding.UTF8.GetBytes(operation.Tenant),
                        idempotencyKey: Id
                    )
            ),
            OracleKind.ListWaiting => ListWaitingAsync(),
            OracleKind.Poison => CommitAsync(
                new KvBatch().Enqueue(
                    "picky",
                    [.. Value, .. operation.IsOdd ? "!"u8 : ""u8],
                    orderingKey: Id
                )
            ),
            OracleKind.Letters => UseLettersAsync(Get<IDeadLetters>()),
            OracleKind.StartJob => StartJobAsync(),
            OracleKind.Jobs => UseJobsAsync(Get<IJobs>()),
            OracleKind.SetTimer => SetTimerAsync(),
            OracleKind.Timers => UseTimersAsync(),
            OracleKind.StartWorkflow => StartWorkflowAsync(),
            OracleKind.Signal or OracleKind.Control => ControlAsync(Get<IWorkflows>()),
            _ => ListWorkflowsAsync(Get<IWorkflows>()),
        };

    private static string Describe(DeadLetter letter) =>
        $"{letter.Function} {letter.Key} {letter.IsParked} {Text(letter.Record.Payload)}";

    private static string Describe(Job? job) =>
        $"{job?.Function} {job?.State} {job?.Result?.Text} {job?.Error}";

    private static string Describe(Workflow? flow) =>
        $"{flow?.Id} {flow?.State} {flow?.Result?.Text} {flow?.Error}";

    private string Describe(TimerState? state) =>
        $"{state?.Timer.Name} {Text(state?.Timer.Payload)} {state?.Next - now}";

    private T Get<T>()
        where T : notnull => services.GetRequiredService<T>();

    private async Task<string> CommitAsync(KvBatch batch) =>
        OracleData.Describe(
            await (
                context?.CommitAsync(batch)
                ?? services.GetRequiredKeyedService<IKvStore>("crm").CommitAsync(batch)
            )
        );

    private async Task<string> CallAsync(string function, string input, string? key = null)
    {
        var payload = Payload.FromText(input);
        var result = await (
            context?.CallAsync(function, payload, key)
            ?? Get<IFunctionInvoker>().InvokeAsync(new(function, payload) { IdempotencyKey = key })
        );
        Assert.True(result.IsCompleted, result.Error);
        return result.Text;
    }

    private async Task<string> PauseAsync(IFlowControl flow, FlowTarget target)
    {
        // Only an operator can pause a tenant.
        var tenant = services.GetService<ICurrentTenant>()?.Id;
        target = tenant is null ? target : target.WithKey(tenant);
        Task change;
        using (ExecutionContext.SuppressFlow())
        {
            change = Task.Run(async () =>
            {
                using var across = TenantScope.BeginAcross();
                await (operation.Variant < 2 ? flow.PauseAsync(target) : flow.ResumeAsync(target));
            });
        }

        await change;
        return Sorted(
            (await flow.ListRulesAsync()).Select(rule =>
                $"{rule.Target.App}/{rule.Target.Function}"
            )
        );
    }

    private async Task<string> ListWaitingAsync()
    {
        var page = await Get<IFlowControl>()
            .ListWaitingAsync(new(operation.IsOdd ? Target : "crm/picky"));
        return Sorted(
            page.Events.Select(one => $"{one.Kind} {now - one.CreatedAt} {one.WaitsFor.Reason}")
        );
    }

    private async Task<string> UseLettersAsync(IDeadLetters letters)
    {
        var (all, query) = (new List<DeadLetter>(), new DeadLetterQuery { Limit = 2 });
        do
        {
            var page = await letters.ListAsync(query);
            all.AddRange(page.Letters);
            query = query with { After = page.Next };
        } while (query.After is not null);

        // Dropping a parked letter lets later events fail, which would race with DropAllAsync.
        object result = (operation.Variant, all.MaxBy(Describe, StringComparer.Ordinal)) switch
        {
            (0, { } one) => await letters.ReplayAsync(one.Id),
            (1 or 2, { } one) => await letters.DropAsync(one.Id),
            (3, _) => await letters.DropAllAsync(new() { Parked = false, KeyPrefix = "k_" }),
            _ => (await letters.ListAsync(new() { KeyPrefix = Id })).Letters.Count,
        };
        return $"{result} {Sorted(all.Select(Describe))}";
    }

    private async Task<string> StartJobAsync()
    {
        var function = operation.Variant == 0 ? "crm/broken" : "crm/work";
        JobOptions options = operation.Variant switch
        {
            0 => new() { OnFailure = "other/failed" },
            1 => new() { Then = "other/work" },
            2 => new() { OrderingKey = Id },
            3 => new() { Delay = Delay },
            _ => new() { IdempotencyKey = $"job-{Id}" },
        };
        var input = options.IdempotencyKey is null
            ? Value
            : Encoding.UTF8.GetBytes(operation.Tenant);
        var id = await (
            context?.EnqueueJobAsync(function, input, options)
            ?? Get<IJobs>().EnqueueAsync(function, input, options)
        );
        jobIds.Add((operation.Tenant, id));
        return $"{jobIds.Count(one => one.Id == id)}";
    }

    private async Task<string> UseJobsAsync(IJobs jobs)
    {
        var (all, query) = (new List<Job?>(), new JobQuery { Limit = 2 });
        do
        {
            var page = await jobs.ListAsync(query);
            all.AddRange(page.Jobs);
            query = query with { After = page.Next };
        } while (query.After is not null);

        // The ids of the other tenant must have no effect.
        foreach (var (_, id) in jobIds)
        {
            all.Add(await jobs.FindAsync(id));
            _ = operation.Variant == 0 && await jobs.OutsideTransaction().CancelAsync(id);
        }

        return Sorted(all.OfType<Job>().Select(Describe));
    }

    private async Task<string> SetTimerAsync()
    {
        var when = operation.IsOdd
            ? FunctionTimer.Every(TimeSpan.FromMinutes(2))
            : FunctionTimer.Once(now + Delay);
        var timer = new NamedTimer(Id, operation.Variant == 0 ? "broken" : "work", when)
        {
            Payload = Value,
        };
        await (context?.SetTimerAsync(timer).AsTask() ?? Timers.SetAsync(timer).AsTask());
        return "";
    }

    private async Task<string> UseTimersAsync()
    {
        var all = new List<TimerState>();
        while (await Timers.ListAsync(all.LastOrDefault(), limit: 1) is [var next])
        {
            all.Add(next);
        }

        var found = await Timers.GetAsync(Id);
        if (operation.IsOdd)
        {
            await (context?.DeleteTimerAsync(Id).AsTask() ?? Timers.DeleteAsync(Id).AsTask());
        }

        return $"{Describe(found)} {Sorted(all.Select(Describe))}";
    }

    private async Task<string> StartWorkflowAsync()
    {
        var options = new WorkflowOptions
        {
            Id = Id,
            RestartIfEnded = operation.IsOdd,
            Delay = operation.Variant < 2 ? Delay : default,
        };
        return await (
            context?.StartWorkflowAsync(Flow, operation.Tenant, options)
            ?? Get<IWorkflows>().StartAsync(Flow, operation.Tenant, options)
        );
    }

    private async Task<string> ControlAsync(IWorkflows workflows)
    {
        var (before, isSignal) = (
            await workflows.FindAsync(Flow, Id),
            operation.Kind == OracleKind.Signal
        );
        if (context is not null)
        {
            await (
                isSignal
                    ? context.RaiseWorkflowEventAsync(Flow, Id, "go", operation.Value)
                    : context.CancelWorkflowAsync(Flow, Id)
            );
            return Describe(before);
        }

        return Describe(before)
            + await (
                (operation.Variant % 3) switch
                {
                    _ when isSignal => workflows.RaiseEventAsync(Flow, Id, "go", operation.Value),
                    0 => workflows.CancelAsync(Flow, Id),
                    1 => workflows.OutsideTransaction().TerminateAsync(Flow, Id, operation.Value),
                    _ => workflows.OutsideTransaction().RetryAsync(Flow, Id, 0),
                }
            );
    }

    private async Task<string> ListWorkflowsAsync(IWorkflows workflows)
    {
        var (all, query) = (
            new List<string>(),
            new WorkflowQuery { Limit = 2, IdPrefix = operation.IsOdd ? Id : "id" }
        );
        do
        {
            var page = await workflows.ListAsync(query);
            all.AddRange(page.Workflows.Select(Describe));
            query = query with { After = page.Next };
        } while (query.After is not null);

        var steps = await workflows.ReadHistoryAsync(Flow, Id) ?? [];
        return Sorted([
            .. all,
            .. steps.Select(step => $"{step.Number} {step.Child} {Text(step.Result)}"),
        ]);
    }
}
