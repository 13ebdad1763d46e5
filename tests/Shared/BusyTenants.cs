using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Events;
using Waverless.Exports;
using Waverless.Flow;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Nodes;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Tenancy;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Shared;

[Entity("person_{Id}")]
public sealed partial record DeskPerson(int Id, [property: Index(IsUnique = true)] string Mail);

[Entity("case_{Tenant}_{Id}", PartitionBy = nameof(Tenant))]
public sealed partial record DeskCase(string Tenant, int Id, [property: Index] string Topic);

/// <summary>Gives tenants data and work of every kind, whose names and values contain the tenant.</summary>
internal sealed class BusyTenants(IServiceProvider services)
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    public IKvStore Store => services.GetRequiredKeyedService<IKvStore>("desk");

    public ITenants Tenants => Get<ITenants>();

    public Node Node => Get<Node>();

    public static IWaverlessBuilder Add(IWaverlessBuilder waverless, int partitions = 2) =>
        waverless
            .UseTenants(tenants => tenants.Except("mail").Share("desk", "plan_{}"))
            .ConfigureApp("desk", app => app.Partitions(partitions))
            .AddFunction(
                "desk/echo",
                (string text) => text,
                f => f.Rpc().OnMessage().Writes<DeskPerson>().Writes<DeskCase>()
            )
            .AddFunction(
                "desk/log",
                (string text, FunctionContext c) => AppendAsync(c, text),
                f => Logs(f).OnMessage()
            )
            .AddFunction(
                "desk/changed",
                (FunctionContext c) => AppendAsync(c, "changed"),
                f => Logs(f).OnSet("note_{}").OnDelete("note_{}").History(HistoryMode.Metadata)
            )
            .AddFunction(
                "desk/joined",
                (FunctionContext c) => AppendAsync(c, "joined"),
                f => Logs(f).OnAllKeys("left_{}", "right_{}")
            )
            .AddFunction(
                "desk/fail",
                FailAsync,
                f => f.OnMessage().Sends("desk/echo").Retry(attempts: 1)
            )
            .AddFunction(
                "desk/park",
                FailAsync,
                f => f.OnMessage().Sends("desk/echo").Retry(attempts: 1).OnPoison(PoisonPolicy.Park)
            )
            .AddFunction("mail/echo", (string text) => text, f => f.Rpc().OnMessage())
            .AddWorkflow(
                "desk/flow",
                async (WorkflowContext flow, string input) =>
                {
                    await flow.Call<string>("desk/log", "called");
                    return $"{input} {await flow.WaitForEvent<string>("go")}";
                }
            );

    public T Get<T>()
        where T : notnull => services.GetRequiredService<T>();

    /// <summary>Leaves <c>desk/log</c> paused for the tenant. Returns the id of a waiting job.</summary>
    public async Task<string> FillAsync(string tenant)
    {
        using var scope = TenantScope.Begin(tenant);
        await ChangeFlowAsync(tenant, isPaused: true);
        await Store.SetTextAsync($"note_{tenant}", tenant, 3 * Day);
        await Store.SetTextAsync($"gone_{tenant}", tenant, Day);
        await Store.DeleteAsync($"gone_{tenant}");
        await Store.SetTextAsync($"left_{tenant}", tenant);
        await Store.SetBlobAsync(
            "file",
            new MemoryStream([.. new byte[300_000], .. Encoding.UTF8.GetBytes(tenant)]),
            "image/png"
        );
        await Store.SaveAsync(new DeskPerson(1, tenant));
        await Store.SaveAsync(new DeskCase(tenant, 1, tenant));
        await Store.EnqueueTextAsync(
            "log",
            "first",
            new() { OrderingKey = tenant, Priority = MessagePriority.Low }
        );
        await Store.EnqueueTextAsync(
            "log",
            "second",
            new() { OrderingKey = tenant, IdempotencyKey = tenant }
        );
        await Store.EnqueueTextAsync("log", "delayed", new() { Delay = Day });
        await Store.EnqueueTextAsync(
            "log",
            "debounced",
            new() { Debounce = new(tenant, Day / 2, Day) }
        );
        await Store.EnqueueTextAsync("mail/echo", tenant, new() { Delay = Day });
        await Store.EnqueueTextAsync("fail", tenant);
        await Store.EnqueueTextAsync("park", tenant, new() { OrderingKey = tenant });
        var timers = services.GetRequiredKeyedService<ITimers>("desk");
        var when = FunctionTimer.Once(Node.Parts.Time.GetUtcNow() + (1.5 * Day));
        await timers.SetAsync(new NamedTimer(tenant, "log", when).WithText("timer"));
        await timers.SetAsync(new NamedTimer($"old-{tenant}", "log", when));
        await timers.DeleteAsync($"old-{tenant}");
        await Get<IWorkflows>()
            .StartAsync("desk/flow", tenant, new WorkflowOptions { Id = tenant });
        foreach (var function in new[] { "desk/echo", "mail/echo" })
        {
            var request = new InvocationRequest(function, Payload.FromText(tenant))
            {
                IdempotencyKey = tenant,
            };
            Assert.Equal(tenant, (await Get<IFunctionInvoker>().InvokeAsync(request)).Text);
        }

        await Eventually.HoldsAsync(async () =>
            await CountLettersAsync() == 2
            && await Store.GetTextAsync("log") is not null
            && await Get<IWorkflows>().FindAsync("desk/flow", tenant) is { Steps: > 0 }
        );
        return await Get<IJobs>().EnqueueTextAsync("desk/log", "job");
    }

    /// <summary>Checks the data of <see cref="FillAsync"/>, and finishes the work that is due.</summary>
    public async Task FinishAsync(string tenant, string job)
    {
        using var scope = TenantScope.Begin(tenant);
        await ChangeFlowAsync(tenant, isPaused: false);
        Assert.Equal(tenant, await Store.GetTextAsync($"note_{tenant}"));
        Assert.EndsWith(tenant, await Store.GetTextAsync("file"), StringComparison.Ordinal);
        Assert.Equal(
            1,
            await Store.Query<DeskPerson>().Where(DeskPerson.By.Mail == tenant).CountAsync()
        );
        Assert.Equal(
            1,
            await Store.Query<DeskCase>().Where(DeskCase.By.Topic == tenant).CountAsync()
        );
        Assert.Equal(2, await CountLettersAsync());
        await Store.EnqueueTextAsync(
            "log",
            "second",
            new() { OrderingKey = tenant, IdempotencyKey = tenant }
        );
        await Store.SetTextAsync($"right_{tenant}", "");
        await Get<IWorkflows>().RaiseEventAsync("desk/flow", tenant, "go", "done");
        Assert.Equal(
            $"\"{tenant} done\"",
            (await Get<IWorkflows>().WaitAsync("desk/flow", tenant))?.Result?.Text
        );
        Assert.Equal(JobState.Succeeded, (await Get<IJobs>().WaitAsync(job))?.State);
        await Eventually.HoldsAsync(async () => (await ReadLogAsync(tenant)).Length >= 6);
        var log = await ReadLogAsync(tenant);
        Assert.Equal(["called", "changed", "first", "job", "joined", "second"], log.Order());
        Assert.Equal(["first", "second"], log.Intersect(["first", "second"]));
    }

    public async Task<string[]> ReadLogAsync(string tenant)
    {
        using var scope = TenantScope.Begin(tenant);
        return (await Store.GetTextAsync("log"))?.Split(' ') ?? [];
    }

    public async Task<string> ExportAsync(string tenant)
    {
        using var scope = TenantScope.Begin(tenant);
        using var lines = new MemoryStream();
        await Tenants.ExportAsync(tenant, lines);
        return Encoding.UTF8.GetString(lines.ToArray());
    }

    public async Task<DataProgress> ImportAsync(
        string tenant,
        string lines,
        ImportOptions? options = null,
        IProgress<DataProgress>? progress = null
    )
    {
        using var across = TenantScope.BeginAcross();
        return await Tenants.ImportAsync(
            tenant,
            new MemoryStream(Encoding.UTF8.GetBytes(lines)),
            options,
            progress
        );
    }

    public async Task<DataProgress> EraseAsync(
        string tenant,
        IProgress<DataProgress>? progress = null
    )
    {
        using var across = TenantScope.BeginAcross();
        return await Tenants.EraseAsync(tenant, progress);
    }

    /// <summary>Returns the records of this node's engine and history that contain a text.</summary>
    public async Task<List<string>> FindAsync(string text)
    {
        var (engine, records) = (Node.Foundation.LocalEngine, new List<MovedRecord>());
        foreach (var partition in Node.Engine.Partitions)
        {
            using var export = engine.As<IPartitionTransfer>()!.Export(partition);
            for (List<MovedRecord> page = []; export.ReadNext(page, 1 << 20); page = [])
            {
                records.AddRange(page);
            }
        }

        await Node.History!.FlushAsync();
        Node.Parts.History!.Overwrite(record =>
        {
            records.Add(new("history"u8.ToArray(), record.ToArray()));
            return null;
        });
        return
        [
            .. records
                .Select(one =>
                    Encoding
                        .Latin1.GetString([.. one.Key.Span, .. one.Value.GetValueOrDefault().Span])
                        .Replace("\0", "", StringComparison.Ordinal)
                )
                .Where(one => one.Contains(text, StringComparison.Ordinal)),
        ];
    }

    private static FunctionBuilder Logs(FunctionBuilder function) =>
        function.Reads("log").Writes("log");

    private static async Task<string> AppendAsync(FunctionContext context, string text)
    {
        await context.SetTextAsync(
            "log",
            $"{await context.GetTextAsync("log")} {text.Trim('"')}".Trim()
        );
        return text;
    }

    private static async Task FailAsync(string text, FunctionContext context) =>
        throw new InvalidOperationException(
            (await context.CallAsync("desk/echo", Payload.FromText(text))).Text
        );

    private async Task<int> CountLettersAsync() =>
        (await Get<IDeadLetters>().ListAsync(new())).Letters.Count;

    private async Task ChangeFlowAsync(string tenant, bool isPaused)
    {
        using var across = TenantScope.BeginAcross();
        var (flow, target) = (
            Get<IFlowControl>(),
            FlowTarget.ForFunction("desk/log").WithKey(tenant)
        );
        await (isPaused ? flow.PauseAsync(target) : flow.ResumeAsync(target));
    }
}

/// <summary>Interrupts an operation at one of its reports, starting at 1.</summary>
internal sealed class InterruptAt(int report) : IProgress<DataProgress>
{
    public void Report(DataProgress value) =>
        new CancellationToken(--report == 0).ThrowIfCancellationRequested();
}
