using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Testing.Contracts.Databases;

/// <summary>
/// The app in the hosts. An order passes a job, a message, a timer and two steps, and each adds a row.
/// </summary>
/// <remarks>The id of an order is <c>GROUP-NUMBER-KIND</c>. The group is the partition key.</remarks>
internal static class OrderApp
{
    public const string Name = "contract";

    /// <summary>The host rolls back the order's transaction.</summary>
    public const string RolledBack = "rolledback";

    /// <summary>The first attempts of the job and of the message throw after their save.</summary>
    public const string Retried = "retried";

    /// <summary>Each attempt of the job throws after its save.</summary>
    public const string Failing = "failing";

    /// <summary>The workflow waits for the event <see cref="Approval"/> between its steps.</summary>
    public const string Waiting = "waiting";

    public const string Approval = "approval";

    /// <summary>Released when the host's held runs may continue.</summary>
    private static readonly TaskCompletionSource Released = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    public static string GroupOf(string id) => id.Split('-')[0];

    public static string KindOf(string id) => id.Split('-')[2];

    public static void Release() => Released.TrySetResult();

    public static void Add(
        Func<string, Delegate, Action<FunctionBuilder>, object> addFunction,
        Func<
            string,
            Func<WorkflowContext, string, Task>,
            Action<FunctionBuilder>,
            object
        > addWorkflow
    )
    {
        addFunction($"{Name}/pack", PackAsync, f => Counts(Retries(f)));
        addFunction($"{Name}/fail", PackAsync, f => Counts(f.OnMessage().Retry(attempts: 1)));
        addFunction($"{Name}/ship", ShipAsync, f => Retries(f).Sends("remind"));
        addFunction($"{Name}/remind", RemindAsync, f => Retries(f).Sends("bill"));
        addFunction($"{Name}/fill", FillAsync, f => Retries(f).Writes("large_{}_{}"));
        addWorkflow($"{Name}/bill", BillAsync, _ => { });

        static FunctionBuilder Counts(FunctionBuilder f) =>
            f.PartitionBy("group").Reads("count_{group}").Writes("count_{group}").Sends("ship");

        // Each kill and each restart of the server can use an attempt.
        static FunctionBuilder Retries(FunctionBuilder f) =>
            f.OnMessage().Retry(100, TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1));
    }

    /// <summary>Returns the keys and incompressible values of a commit.</summary>
    public static IEnumerable<(string Key, byte[] Value)> ValuesOf(int seed, int count)
    {
        var random = new Random(seed);
        for (var index = 0; index < count; index++)
        {
            var value = new byte[1 << 20];
            random.NextBytes(value);
            yield return ($"large_{seed}_{index}", value);
        }
    }

    private static async Task PackAsync(Order order, FunctionContext context)
    {
        var key = $"count_{order.Group}";
        var count =
            1 + int.Parse(await context.GetTextAsync(key) ?? "0", CultureInfo.InvariantCulture);
        await HoldAsync("job", order.Id);
        await AddRowAsync(context.Services, $"packed {order.Id}");
        await AddRowAsync(context.Services, $"counted {order.Group}-{count}");
        await context.SetTextAsync(key, $"{count}");
        await context.EnqueueTextAsync("ship", order.Id);
        await HoldAsync("save", order.Id);
        ThrowIfPlanned(order.Id, context);
    }

    private static async Task ShipAsync(string id, FunctionContext context)
    {
        await HoldAsync("message", id);
        await AddRowAsync(context.Services, $"shipped {id}");
        var time = FunctionTimer.Once(TimeProvider.System.GetUtcNow().AddMilliseconds(100));
        await context.SetTimerAsync(new NamedTimer(id, "remind", time).WithText(id));
        ThrowIfPlanned(id, context);
    }

    private static async Task RemindAsync(string id, FunctionContext context, IWorkflows workflows)
    {
        await HoldAsync("timer", id);
        await AddRowAsync(context.Services, $"reminded {id}");

        // The workflow has no fixed id, which would hide a second start.
        var workflow = await workflows.StartAsync($"{Name}/bill", id);
        if (KindOf(id) == Waiting)
        {
            await AddRowAsync(context.Services, $"workflow {workflow}");
        }
    }

    private static async Task BillAsync(WorkflowContext flow, string id)
    {
        var options = new StepOptions { Attempts = 100 };
        await flow.Step("bill", () => AddRowAsync(flow.Services, $"billed {id}"), options);
        if (KindOf(id) == Waiting)
        {
            await flow.WaitForEvent(Approval);
        }

        await flow.Step(
            "file",
            async () =>
            {
                await HoldAsync("step", id);
                await AddRowAsync(flow.Services, $"filed {id}");
            },
            options
        );
    }

    private static async Task FillAsync(Fill fill, FunctionContext context)
    {
        await AddRowAsync(context.Services, $"filled {fill.Seed}");
        foreach (var (key, value) in ValuesOf(fill.Seed, fill.Count))
        {
            await context.SetAsync(key, value);
        }
    }

    private static Task AddRowAsync(IServiceProvider services, string text) =>
        services.GetRequiredService<IDatabaseContractRows>().AddAsync(text);

    /// <summary>On a holding host, stops an order at the place that its kind names.</summary>
    private static async Task HoldAsync(string place, string id)
    {
        if (KindOf(id) == place && Environment.GetEnvironmentVariable(HostProcess.Holds) == "1")
        {
            HostCommands.Reply(id, "held");
#pragma warning disable VSTHRD003 // A command of the case completes the task.
            await Released.Task;
#pragma warning restore VSTHRD003
        }
    }

    private static void ThrowIfPlanned(string id, FunctionContext context)
    {
        if (KindOf(id) == Failing || (KindOf(id) == Retried && context.Attempt == 1))
        {
            throw new InvalidOperationException(HostProcess.PlannedError);
        }
    }

    internal sealed record Order(string Group, string Id);

    internal sealed record Fill(int Seed, int Count);
}
