using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;
using Waverless.Testing.Workflows;
using Waverless.Workflows;

namespace Waverless.Testing.Tenancy;

public sealed class TenantWorkflowTests
{
    private const string Function = FlowHost.Function;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1, 5)]
    [InlineData(8, 200)]
    public async Task Two_tenants_run_workflows_with_the_same_id(int partitions, int idLength)
    {
        var (id, guids) = (new string('i', idLength), new HashSet<Guid>());
        string[] tenants = ["müller", new('t', 80)];
        await using var host = await StartAsync(
            partitions,
            async (flow, input) =>
            {
                guids.Add(flow.NewGuid());
                for (var step = 0; step < 32; step++)
                {
                    await flow.Step("fill the cache", () => Task.CompletedTask);
                }

                var answer = await flow.WaitForEvent<string>("go");
                var inStep = await flow.Step(
                    "who",
                    async () =>
                        (
                            await flow
                                .Services.GetRequiredService<IWorkflows>()
                                .FindAsync(Function, id)
                        )!.PartitionKey
                );
                Assert.Equal((id, input, input), (flow.Id, answer, inStep));

                Assert.Throws<InvalidOperationException>(() => TenantScope.Begin("other"));
                return (await flow.Call<string>("app/child", ""))!;
            }
        );
        foreach (var tenant in tenants)
        {
            using var scope = TenantScope.Begin(tenant);
            Assert.Null(await host.FindAsync(id));
            Assert.Equal(id, await host.BeginAsync(tenant, id));
        }

        foreach (var tenant in tenants)
        {
            using var scope = TenantScope.Begin(tenant);
            await host.RaiseAsync(id, "go", tenant);
            var result = await host.ResultAsync(id);
            var child = (await host.Workflows.ReadHistoryAsync(Function, id, Ct))!
                .Single(step => step.Child is not null)
                .Child!;
            Assert.Equal($"\"{child}\"", result);
            Assert.Equal(
                tenant,
                (await host.Workflows.WaitAsync("app/child", child, Ct))!.PartitionKey
            );
        }

        Assert.Equal(2, guids.Count);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(8)]
    public async Task Controls_reach_only_the_workflow_of_the_tenant(int partitions)
    {
        await using var host = await StartAsync(partitions, WaitAsync);
        using var globex = TenantScope.Begin("globex");
        await host.BeginAsync("globex", "1");
        using (TenantScope.Begin("acme"))
        {
            Assert.False(await host.Workflows.CancelAsync(Function, "1", Ct));
            await host.BeginAsync("acme", "1");
            await ExpectAsync(
                host.Workflows.CancelAsync(Function, "1", Ct),
                WorkflowState.Cancelled
            );
            await ExpectAsync(
                host.Workflows.RetryAsync(Function, "1", 0, ct: Ct),
                WorkflowState.Running
            );
            await ExpectAsync(
                host.Workflows.TerminateAsync(Function, "1", ct: Ct),
                WorkflowState.Terminated
            );
            await host.Workflows.StartAsync(
                Function,
                "again",
                new()
                {
                    Id = "1",
                    RestartIfEnded = true,
                    Delay = TimeSpan.FromSeconds(1),
                },
                Ct
            );
            await host.RaiseAsync("1", "go");
            await host.AdvanceAsync(TimeSpan.FromSeconds(1));
            Assert.Equal("\"again\"", await host.ResultAsync("1"));
        }

        await host.RaiseAsync("1", "go");
        Assert.Equal("\"globex\"", await host.ResultAsync("1"));

        async Task ExpectAsync(ValueTask<bool> change, WorkflowState state)
        {
            Assert.True(await change);
            await host.Host.RunUntilIdleAsync(Ct);
            Assert.Equal(state, (await host.FindAsync("1")).State);
        }
    }

    [Theory]
    [InlineData("app/context")]
    [InlineData("app/service")]
    [InlineData("plain/context")]
    public async Task A_function_starts_and_signals_the_workflow_of_its_tenant(string function)
    {
        await using var host = await StartAsync(8, WaitAsync);
        foreach (var tenant in new[] { "acme", "globex" })
        {
            using var scope = TenantScope.Begin(tenant);
            Assert.Equal("1", await CallAsync(host, function, tenant));
            Assert.Equal($"\"{tenant}\"", await host.ResultAsync("1"));
        }
    }

    [Fact]
    public async Task Triggered_and_detached_workflows_belong_to_the_tenant()
    {
        await using var host = await StartAsync(
            8,
            (flow, _) => Task.FromResult(flow.StartDetached("child", ""))
        );
        using var acme = TenantScope.Begin("acme");
        var detached = (await host.ResultAsync(await host.BeginAsync())).Trim('"');
        foreach (var id in new[] { detached, await CallAsync(host, "app/child", "") })
        {
            var found = await host.Workflows.FindAsync("app/child", id, Ct);
            Assert.Equal(("acme", $"\"{id}\""), (found!.PartitionKey, found.Result!.Value.Text));
            using var globex = TenantScope.Begin("globex");
            Assert.Null(await host.Workflows.FindAsync("app/child", id, Ct));
            await Assert.ThrowsAsync<ArgumentException>(async () =>
                await host.Workflows.FindAsync("app/child", $"\u001Facme\u001F{id}", Ct)
            );
        }
    }

    [Fact]
    public async Task A_caller_without_a_tenant_must_select_one()
    {
        await using var host = await StartAsync(8, WaitAsync);
        await host.Workflows.StartAsync(
            Function,
            "",
            new() { Id = "1", PartitionKey = "acme" },
            Ct
        );
        await RefusedAsync(() => host.BeginAsync());
        await RefusedAsync(() => host.BeginAsync(id: "1"));
        await RefusedAsync(() => host.RaiseAsync("1", "go"));
        await RefusedAsync(() => host.Workflows.ListAsync(ct: Ct).AsTask());
        using var across = TenantScope.BeginAcross();
        await RefusedAsync(() => host.FindAsync("1"));
        var listed = Assert.Single((await host.Workflows.ListAsync(ct: Ct)).Workflows);
        Assert.Equal(("1", "acme"), (listed.Id, listed.PartitionKey));

        using var globex = TenantScope.Begin("globex");
        await Assert.ThrowsAsync<KvWriteException>(async () =>
            await host.Workflows.StartAsync(
                Function,
                "",
                new() { Id = "1", PartitionKey = "acme" },
                Ct
            )
        );

        static async Task RefusedAsync(Func<Task> use) =>
            Assert.Contains("TenantScope.Begin", (await Record.ExceptionAsync(use))?.Message);
    }

    [Fact]
    public async Task A_workflow_across_tenants_selects_the_tenant_of_each_call()
    {
        await using var host = await StartAsync(8, WaitAsync);
        await host.Workflows.StartAsync("app/all", "", new() { Id = "all" }, Ct);
        var ended = await host.Workflows.WaitAsync("app/all", "all", Ct);
        Assert.Equal((WorkflowState.Succeeded, null), (ended!.State, ended.Error));
        foreach (var tenant in new[] { "acme", "globex" })
        {
            using var scope = TenantScope.Begin(tenant);
            await host.Host.RunUntilIdleAsync(Ct);
            Assert.Equal($"\"{tenant}\"", await host.ResultAsync("1"));
            Assert.Equal(2, (await host.Workflows.ListAsync(ct: Ct)).Workflows.Count);
            await Assert.ThrowsAsync<InvalidOperationException>(async () =>
                await host.Workflows.CancelAsync("app/all", "all", Ct)
            );
        }
    }

    [Fact]
    public async Task Keys_messages_and_timers_start_workflows_that_write_for_their_tenant()
    {
        await using var host = await StartAsync(1, WaitAsync);
        var store = host.Host.Services.GetRequiredKeyedService<IKvStore>("app");
        foreach (var tenant in new[] { "acme", "globex" })
        {
            using var scope = TenantScope.Begin(tenant);
            Assert.Null(await store.GetTextAsync("out_in_1", Ct));
            await store.CommitAsync(
                new KvBatch()
                    .Set("in_1", "x"u8)
                    .Enqueue("copy", "in_2"u8)
                    .SetTimer(
                        new("t", "copy", FunctionTimer.Every(TimeSpan.FromSeconds(2)))
                        {
                            Payload = "in_3"u8.ToArray(),
                        }
                    ),
                Ct
            );
            await host.AdvanceAsync(TimeSpan.FromSeconds(3));
            var ids = new List<string?>();
            foreach (var key in new[] { "out_in_1", "out_in_2", "out_in_3" })
            {
                ids.Add(await store.GetTextAsync(key, Ct));
            }

            Assert.Equal(
                (await host.Workflows.ListAsync(ct: Ct)).Workflows.Select(one => one.Id).Order(),
                ids.Order()
            );
        }
    }

    [FullRunFact]
    public async Task Pages_skip_the_other_tenants_of_a_partition()
    {
        await using var host = await StartAsync(1, WaitAsync);
        var ids = Enumerable.Range(100, 120).Reverse().Select(number => $"{number}").ToList();
        foreach (var tenant in new[] { "a", "ab", "b" })
        {
            foreach (var id in ids)
            {
                await host.Workflows.StartAsync(
                    Function,
                    "",
                    new() { Id = id, PartitionKey = tenant },
                    Ct
                );
            }
        }

        using var scope = TenantScope.Begin("ab");
        await host.Workflows.StartAsync("app/child", "", new() { Id = "last" }, Ct);
        Assert.Equal([.. ids, "last"], await ListAsync(new() { Limit = 110 }));
        Assert.Equal(
            ids[..20],
            await ListAsync(
                new()
                {
                    Function = "flow",
                    IdPrefix = "2",
                    Limit = 7,
                }
            )
        );

        async Task<List<string>> ListAsync(WorkflowQuery query)
        {
            var page = await host.Workflows.ListAsync(query, Ct);
            Assert.All(page.Workflows, one => Assert.Equal("ab", one.PartitionKey));
            return
            [
                .. page.Workflows.Select(one => one.Id),
                .. page.Next is null ? [] : await ListAsync(query with { After = page.Next }),
            ];
        }
    }

    private static async Task<string> WaitAsync(WorkflowContext flow, string input)
    {
        await flow.WaitForEvent("go");
        return input;
    }

    private static async Task VisitAllAsync(WorkflowContext flow, string _)
    {
        foreach (var tenant in new[] { "acme", "globex" })
        {
            using var scope = TenantScope.Begin(tenant);
            await flow.Call<string>("child", "");
            await flow.Call<string>("context", tenant);
            await Assert.ThrowsAsync<InvalidOperationException>(() =>
                flow.Step("unscoped", () => Task.CompletedTask)
            );
        }
    }

    private static async Task CopyAsync(WorkflowContext flow, string key)
    {
        flow.Write(new KvBatch().Set($"out_first_{key}", Encoding.UTF8.GetBytes(flow.Id)));
        var id = await flow.Step(
            "read",
            async () =>
                await flow.Services.GetRequiredService<IKvStore>().GetTextAsync($"out_first_{key}")
        );
        flow.Write(new KvBatch().Set($"out_{key}", Encoding.UTF8.GetBytes(id!)));
    }

    private static async Task<string> CallAsync(FlowHost host, string function, string input)
    {
        var result = await host
            .Host.Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(new InvocationRequest(function, Payload.FromText(input)), Ct);
        Assert.True(result.IsCompleted, result.Error);
        await host.Host.RunUntilIdleAsync(Ct);
        return result.Text;
    }

    private static async Task<string> StartAndSignalAsync(FunctionContext context, string input)
    {
        var id = await context.StartWorkflowAsync(Function, input, new() { Id = "1" });
        await context.RaiseWorkflowEventAsync(Function, id, "go");
        return id;
    }

    private static Task<FlowHost> StartAsync(
        int partitions,
        Func<WorkflowContext, string, Task<string>> code
    ) =>
        FlowHost.StartAsync(
            code,
            waverless =>
                waverless
                    .UseTenants(tenants => tenants.Except("plain"))
                    .ConfigureApp("app", app => app.Partitions(partitions))
                    .AddWorkflow(
                        "app/child",
                        (WorkflowContext flow, string _) => Task.FromResult(flow.Id),
                        f => f.Rpc()
                    )
                    .AddWorkflow<string>("app/all", VisitAllAsync, f => f.AcrossTenants())
                    .AddWorkflow<string>(
                        "app/copy",
                        CopyAsync,
                        f => f.OnNew("in_{}").Reads("out_{*}").Writes("out_{*}")
                    )
                    .AddFunction("app/context", StartAndSignalAsync, f => f.Rpc().Sends(Function))
                    .AddFunction("plain/context", StartAndSignalAsync, f => f.Rpc().Sends(Function))
                    .AddFunction(
                        "app/service",
                        async (IWorkflows workflows, string input) =>
                        {
                            var id = await workflows.StartAsync(
                                Function,
                                input,
                                new WorkflowOptions { Id = "1" }
                            );
                            Assert.True(await workflows.RaiseEventAsync(Function, id, "go"));
                            return id;
                        },
                        f => f.Rpc().Sends(Function)
                    )
        );
}
