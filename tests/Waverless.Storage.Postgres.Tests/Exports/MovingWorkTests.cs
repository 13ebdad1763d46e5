using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Exports;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Permissions;
using Waverless.Runtime;
using Waverless.Tenancy;
using Waverless.Testing;
using Waverless.Workflows;

namespace Waverless.Storage.Postgres.Exports;

public sealed class MovingWorkTests
{
    private static readonly MessageOptions Tomorrow = new() { Delay = TimeSpan.FromDays(1) };

    private Func<Task> _beforeSnapshot = () => Task.CompletedTask;
    private Func<Commit, Task> _beforeCommit = _ => Task.CompletedTask;

    [FullRunTheory]
    [InlineData("desk", "shop")]
    [InlineData("shop", "desk")]
    public async Task The_export_of_a_busy_tenant_has_each_message_once(string from, string to)
    {
        await using var host = await StartAsync();
        var desk = new BusyTenants(host.Services);
        _beforeSnapshot = async () =>
        {
            if (desk.Node.Events.ExportPauses.Ended.IsCompleted)
            {
                await SendAsync(host, from, to);
                await host.RunUntilIdleAsync();
            }
        };

        var lines = await desk.ExportAsync("acme");

        Assert.DoesNotContain("\"missing\"", lines);
        Assert.Equal(lines.AsSpan().Count("\"sent_"), lines.AsSpan().Count("\"event\""));
        Assert.True(desk.Node.Events.ExportPauses.Ended.IsCompleted);
    }

    [FullRunFact]
    public async Task An_accepted_message_that_is_still_in_its_outbox_is_exported_once()
    {
        await using var host = await StartAsync();
        var (reached, release) = HoldCommits(CommitTag.Sent);
        await SendAsync(host, "desk", "shop");
        await reached;

        var lines = await new BusyTenants(host.Services).ExportAsync("acme");
        release();

        Assert.DoesNotContain("\"missing\"", lines);
        Assert.Equal(1, lines.AsSpan().Count("\"event\""));
    }

    [FullRunFact]
    public async Task An_export_with_the_commit_of_a_caller_has_the_effect_of_its_call()
    {
        await using var host = await StartAsync(w =>
            w.AddFunction(
                    "desk/pay",
                    async (string id, FunctionContext c) =>
                    {
                        await c.SetTextAsync($"paid_{id}", "");
                    },
                    f => f.Rpc().Writes("paid_{}")
                )
                .AddFunction(
                    "shop/buy",
                    async (string id, FunctionContext c) =>
                    {
                        await c.CallAsync("desk/pay", Payload.FromText(id));
                        await c.SetTextAsync($"bought_{id}", "");
                    },
                    f => f.Rpc().Calls("desk/pay").Writes("bought_{}")
                )
        );
        var (desk, calls) = (new BusyTenants(host.Services), new List<Task>());
        var isCalling = new AsyncLocal<bool>();
        _beforeSnapshot = async () =>
        {
            if (!isCalling.Value)
            {
                isCalling.Value = true;
                var isPaused = !desk.Node.Events.ExportPauses.Ended.IsCompleted;
                calls.Add(
                    desk.Get<IFunctionInvoker>()
                        .InvokeAsync(
                            new InvocationRequest("shop/buy", Payload.FromText($"{calls.Count}"))
                        )
                        .AsTask()
                );
                await (isPaused ? Task.CompletedTask : calls[^1]);
            }
        };

        var lines = await desk.ExportAsync("acme");
        await Task.WhenAll(calls);

        Assert.DoesNotContain("\"missing\"", lines);
        Assert.InRange(lines.AsSpan().Count("\"bought_"), 1, lines.AsSpan().Count("\"paid_"));
    }

    [FullRunFact]
    public async Task The_export_of_an_app_lacks_work_while_a_message_to_another_app_is_undelivered()
    {
        await using var host = await StartAsync();
        var exports = host.Services.GetRequiredService<IAppExports>();
        var (reached, release) = HoldCommits(CommitTag.Accept);
        await SendAsync(host, "desk", "shop");
        await reached;
        using var across = TenantScope.BeginAcross();

        var held = await exports.ExportAsync("desk", Stream.Null);
        release();
        await host.RunUntilIdleAsync();

        Assert.Contains("'shop/echo'", held.MissingWork);
        Assert.Null((await exports.ExportAsync("desk", Stream.Null)).MissingWork);
    }

    [FullRunFact]
    public async Task The_work_of_an_inexact_export_is_refused()
    {
        await using var host = await StartAsync();
        var desk = new BusyTenants(host.Services);
        _beforeSnapshot = async () =>
        {
            var pauses = desk.Node.Events.ExportPauses;
            pauses.Ids.ToList().ForEach(id => pauses.End(id));
            await SendAsync(host, "desk", "shop");
            await host.RunUntilIdleAsync();
        };
        var lines = await desk.ExportAsync("acme");
        _beforeSnapshot = () => Task.CompletedTask;

        var error = await Assert.ThrowsAsync<InvalidDataException>(() =>
            desk.ImportAsync("acme", lines, new() { Replace = true })
        );
        var done = await desk.ImportAsync("acme", lines, new() { Replace = true, DataOnly = true });

        Assert.Contains("lacks work. Messages or calls kept passing", error.Message);
        Assert.Equal(lines.AsSpan().Count("\"sent_"), done.Keys);
    }

    [FullRunFact]
    public async Task The_export_of_an_app_lacks_work_while_a_workflow_awaits_another_app()
    {
        await using var host = await StartAsync(w =>
            w.AddWorkflow(
                    "shop/pay",
                    async (WorkflowContext flow, string _) =>
                        await flow.Sleep(TimeSpan.FromHours(1))
                )
                .AddWorkflow(
                    "desk/order",
                    async (WorkflowContext flow, string input) =>
                    {
                        await flow.Call("shop/pay", input);
                        await flow.Sleep(TimeSpan.FromDays(1));
                    }
                )
        );
        var desk = new BusyTenants(host.Services);
        using var scope = TenantScope.Begin("acme");
        await desk.Get<IWorkflows>().StartAsync("desk/order", "book");
        await host.RunUntilIdleAsync();
        using var across = TenantScope.BeginAcross();

        Assert.Contains(
            "'shop/pay'",
            (await desk.Get<IAppExports>().ExportAsync("desk", Stream.Null)).MissingWork
        );
        Assert.Null((await desk.Tenants.ExportAsync("acme", Stream.Null)).MissingWork);
        await host.AdvanceAsync(TimeSpan.FromHours(2));
        Assert.Null((await desk.Get<IAppExports>().ExportAsync("desk", Stream.Null)).MissingWork);
    }

    [FullRunFact]
    [ExpectsLog(Faults.Peers | Faults.Functions)]
    public async Task An_export_lacks_work_while_a_row_of_its_tenant_is_undeliverable()
    {
        var database = SharedServer.NewSchema();
        await using var connection = new NpgsqlConnection(database);
        await connection.OpenAsync();
        await using var sql = await connection.BeginTransactionAsync();
        await using (var old = await PostgresHost.StartAsync(database, w => AddShop(w)))
        {
            using var scope = TenantScope.Begin("acme");
            await old.Store("desk").InTransaction(sql).EnqueueTextAsync("shop/echo", "");
        }

        await sql.CommitAsync();
        await using var host = await PostgresHost.StartAsync(database, w => BusyTenants.Add(w, 1));
        var desk = new BusyTenants(host.Services);

        Assert.Contains("PostgreSQL outbox", await desk.ExportAsync("acme"));
        Assert.DoesNotContain("\"missing\"", await desk.ExportAsync("globex"));
    }

    [FullRunTheory]
    [ExpectsLog(Faults.Functions)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_tenant_is_erased_at_its_request_only_by_a_second_message(bool isJob)
    {
        var (refusal, interruption) = (default(Exception), new InterruptAt(1));
        BusyTenants desk = null!;
        await using var host = await StartAsync(w =>
            w.AddFunction(
                    "desk/leave",
                    async (FunctionContext context) =>
                    {
                        var tenant = context.GetSenderTenant()!;
                        refusal = await Record.ExceptionAsync(() =>
                            desk.Tenants.EraseAsync(tenant)
                        );
                        var called = await context.CallAsync(
                            "desk/erase",
                            Payload.FromText(tenant)
                        );
                        Assert.Contains("would delete itself", called.Error);
                        await context.EnqueueTextAsync("erase", tenant);
                    },
                    f => f.OnMessage().AcrossTenants().Sends("desk/erase")
                )
                .AddFunction(
                    "desk/erase",
                    async (string tenant, FunctionContext context) =>
                    {
                        await desk.Tenants.EraseAsync(tenant, interruption);
                        await context.SetTextAsync("plan_left", "1");
                    },
                    f => f.OnMessage().Rpc().AcrossTenants().Writes("plan_{}")
                )
        );
        desk = new(host.Services);
        using var scope = TenantScope.Begin("acme");
        await desk.Store.SetTextAsync("name", "Ann");

        await (isJob ? desk.Get<IJobs>().EnqueueTextAsync("desk/leave", "").AsTask() : SendAsync());
        await host.AdvanceAsync(TimeSpan.FromMinutes(5));

        Assert.Contains("to another function with [AcrossTenants]", refusal?.Message);
        Assert.Null(await desk.Store.GetTextAsync("name"));
        Assert.Equal("1", await desk.Store.GetTextAsync("plan_left"));

        async Task SendAsync() => await desk.Store.EnqueueTextAsync("leave", "");
    }

    [FullRunFact]
    public async Task A_queued_timer_for_each_tenant_skips_an_erased_tenant_but_not_a_restored_one()
    {
        var seen = new ConcurrentQueue<string?>();
        await using var host = await StartAsync(w =>
            w.AddFunction(
                "desk/bill",
                (FunctionContext context) => seen.Enqueue(context.PartitionKey),
                f => f.Timer("1m").EachTenant()
            )
        );
        var desk = new BusyTenants(host.Services);
        foreach (var tenant in new[] { "acme", "globex", "initech" })
        {
            using var scope = TenantScope.Begin(tenant);
            await desk.Store.SetTextAsync("name", tenant);
        }

        _beforeCommit = async commit =>
        {
            if (commit.Encoded.IndexOf("acme,globex"u8) >= 0)
            {
                _beforeCommit = _ => Task.CompletedTask;
                await desk.EraseAsync("acme");
                await desk.ImportAsync(
                    "globex",
                    await desk.ExportAsync("globex"),
                    new() { Replace = true }
                );
            }
        };
        await host.AdvanceAsync(TimeSpan.FromSeconds(61));

        Assert.Equal("globex initech", string.Join(' ', seen.Order()));
    }

    [FullRunTheory]
    [InlineData("TimersMax")]
    [InlineData("DelayedMessagesMax")]
    [ExpectsLog(LogId.ImportPaused)]
    public async Task An_import_over_a_limit_of_the_partition_changes_nothing(string limit)
    {
        await using var source = await StartAsync();
        await using var target = await StartAsync(w =>
            w.Configure(options => options.TimersMax = options.DelayedMessagesMax = 1)
        );
        var (old, desk) = (new BusyTenants(source.Services), new BusyTenants(target.Services));
        var timers = source.Services.GetRequiredKeyedService<Timers.ITimers>("desk");
        for (var i = 0; i < 12; i++)
        {
            using var scope = TenantScope.Begin(i < 6 ? "acme" : "globex");
            if (limit == "TimersMax")
            {
                await timers.SetAsync(
                    new(
                        $"t{i}",
                        "echo",
                        Apps.FunctionTimer.Once(old.Node.Parts.Time.GetUtcNow().AddDays(1))
                    )
                );
            }
            else
            {
                await old.Store.EnqueueTextAsync("echo", "", Tomorrow);
            }
        }

        await desk.ImportAsync("acme", await old.ExportAsync("acme"));
        await desk.ImportAsync("acme", await old.ExportAsync("acme"), new() { Replace = true });
        var error = await Assert.ThrowsAsync<InvalidDataException>(async () =>
            await desk.ImportAsync("globex", await old.ExportAsync("globex"))
        );

        Assert.Contains(limit, error.Message);
        Assert.Empty(desk.Node.Commits.Lockouts.Active);
    }

    private static IWaverlessBuilder AddShop(IWaverlessBuilder waverless) =>
        BusyTenants
            .Add(waverless, 1)
            .ConfigureApp("shop", app => app.Partitions(1))
            .AddFunction("shop/echo", (string text) => text, f => f.OnMessage());

    private static async Task SendAsync(WaverlessTestHost host, string from, string to)
    {
        using var scope = TenantScope.Begin("acme");
        await host
            .Services.GetRequiredKeyedService<IKvStore>(from)
            .CommitAsync(
                new KvBatch()
                    .Set($"sent_{Guid.NewGuid():N}", [])
                    .Enqueue($"{to}/echo", "x"u8, Tomorrow)
            );
    }

    private Task<WaverlessTestHost> StartAsync(Action<IWaverlessBuilder>? more = null) =>
        WaverlessTestHost.StartAsync(w =>
        {
            AddShop(w).DecorateStorage((inner, _) => new Hooks(inner, this));
            more?.Invoke(w);
        });

    private (Task Reached, Action Release) HoldCommits(CommitTag tag)
    {
        var (reached, released) = (
            new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously),
            new TaskCompletionSource()
        );
        _beforeCommit = commit =>
            commit.Read().TryRead(out var first) && first.Tag == tag && reached.TrySetResult()
                ? released.Task
                : Task.CompletedTask;
        return (reached.Task, released.SetResult);
    }

    private sealed class Hooks(IStorageEngine inner, MovingWorkTests test)
        : DelegatingStorageEngine(inner)
    {
        public override async ValueTask<IReadSnapshot> SnapshotAsync(
            PartitionId p,
            ReadOptions how,
            CancellationToken ct
        )
        {
            await test._beforeSnapshot();
            return await base.SnapshotAsync(p, how, ct);
        }

        public override async ValueTask<CommitResult> CommitAsync(
            PartitionId p,
            Commit commit,
            CancellationToken ct
        )
        {
            await test._beforeCommit(commit);
            return await base.CommitAsync(p, commit, ct);
        }
    }
}
