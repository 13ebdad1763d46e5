using Microsoft.Extensions.DependencyInjection;
using Waverless.Flow;
using Waverless.Hosting.Support;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Waverless.Hosting.Workflows;

/// <summary>Workflows continue after their app has got tenants, and after a repartitioning.</summary>
public sealed class AdoptedWorkflowTests : IDisposable
{
    private const string Function = "app/flow";

    private readonly TempFolder _folder = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [FullRunFact]
    public async Task A_tenant_keeps_the_workflows_of_its_partition_key()
    {
        await RunAsync(
            4,
            hasTenants: false,
            async flows =>
            {
                await flows.StartAsync(
                    Function,
                    "acme",
                    new() { Id = "1", PartitionKey = "acme" },
                    Ct
                );
                await flows.StartAsync(Function, "", new() { Id = "keyless" }, Ct);
                await Eventually.HoldsAsync(async () =>
                    (await flows.ListAsync(ct: Ct)).Workflows.Count(one => one.Steps > 0) == 2
                );
                Assert.True(await flows.TerminateAsync(Function, "keyless", ct: Ct));
                await flows.WaitAsync(Function, "keyless", Ct);
            }
        );
        await RunAsync(
            4,
            hasTenants: true,
            async flows =>
            {
                foreach (var tenant in new[] { "acme", "globex" })
                {
                    using var scope = TenantScope.Begin(tenant);
                    Assert.Null(await flows.FindAsync(Function, "keyless", Ct));
                    Assert.Equal(
                        tenant == "globex",
                        await flows.TryStartAsync(Function, "globex", new() { Id = "1" }, Ct)
                    );
                }
            }
        );
        await RunAsync(
            3,
            hasTenants: true,
            async flows =>
            {
                foreach (var tenant in new[] { "acme", "globex" })
                {
                    using var scope = TenantScope.Begin(tenant);
                    var listed = Assert.Single((await flows.ListAsync(ct: Ct)).Workflows);
                    Assert.Equal(("1", tenant), (listed.Id, listed.PartitionKey));
                    Assert.True(await flows.RaiseEventAsync(Function, "1", "go", ct: Ct));
                    Assert.Equal(
                        $"\"{tenant} {tenant} {tenant}\"",
                        (await flows.WaitAsync(Function, "1", Ct))!.Result?.Text
                    );
                }
            }
        );
    }

    private async Task RunAsync(int partitions, bool hasTenants, Func<IWorkflows, Task> use)
    {
        await using var node = await TestNode.StartAsync(
            waverless =>
                (hasTenants ? waverless.UseTenants(_ => { }) : waverless)
                    .ConfigureApp("app", app => app.Partitions(partitions))
                    .AddFunction(
                        "app/keyed",
                        (string tenant) => tenant,
                        f => f.PartitionBy("tenant")
                    )
                    .AddWorkflow(
                        "app/child",
                        (WorkflowContext _, string _) => Task.FromResult(AmbientTenant.Current.Key)
                    )
                    .AddWorkflow(
                        Function,
                        async (WorkflowContext flow, string input) =>
                        {
                            for (var step = 0; step < WorkflowCache.HistoryItemsMin; step++)
                            {
                                await flow.Step("fill the cache", () => Task.CompletedTask);
                            }

                            await flow.WaitForEvent("go");
                            var child = await flow.Call<string>("child", "");
                            return $"{input} {AmbientTenant.Current.Key} {child}";
                        }
                    ),
            TestNode.Settings(("DataFolder", _folder["data"]))
        );
        await Eventually.HoldsAsync(() => !node.Node.Layouts.Changes.Any());
        await use(node.Services.GetRequiredService<IWorkflows>());
    }
}
