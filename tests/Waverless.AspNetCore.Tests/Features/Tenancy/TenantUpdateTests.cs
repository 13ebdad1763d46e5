using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.AspNetCore.Functions;
using Waverless.AspNetCore.Hosts;
using Waverless.AspNetCore.Outbound;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Runtime;
using Waverless.Tenancy;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.AspNetCore.Tenancy;

/// <summary>Work, ids and blobs keep their tenant, also when a host adds or removes tenants.</summary>
public sealed class TenantUpdateTests : IDisposable
{
    private static readonly JobOptions Tomorrow = new() { Delay = TimeSpan.FromDays(1) };

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly CollectedLog _log = new();
    private bool _isKeyed = true;
    private bool _carries;
    private bool _separates = true;

    public void Dispose()
    {
        _log.Dispose();
        _folder.Delete(recursive: true);
    }

    [FullRunTheory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(false, false)]
    public async Task Jobs_and_idempotency_keys_of_SeparateTenants_stay_with_their_tenant(
        bool wasKeyed,
        bool isKept
    )
    {
        _isKeyed = wasKeyed;
        var (url, first) = ("", "");
        await RunAsync(
            false,
            async node =>
            {
                first = await PostAsync(node, "a", isJob: false);
                url = await PostAsync(node, "a", isJob: true);
                await Jobs(node).WaitAsync(url.Split('/')[^1]);
            }
        );

        _separates = isKept;
        await RunAsync(
            true,
            async node =>
            {
                Assert.Equal(first, await PostAsync(node, "a", isJob: false));
                Assert.Equal(url, await PostAsync(node, "a", isJob: true));
                Assert.Contains("succeeded", await node.Client.GetStringAsync(url));
                Assert.NotEqual(first, await PostAsync(node, "b", isJob: false));
                using var hidden = await node.Client.GetAsync(url);
                Assert.Equal(404, (int)hidden.StatusCode);
            }
        );
    }

    [FullRunFact]
    public Task The_id_or_blob_of_another_tenant_is_refused() =>
        RunAsync(
            true,
            async node =>
            {
                var store = Store(node.Services);
                using var a = TenantScope.Begin("a");
                var id = Jobs(node).NewId("crm/who");
                var job = new KvBatch().EnqueueJob(id, "who", [], Tomorrow);
                using (TenantScope.Begin("b"))
                {
                    Assert.Contains(
                        "not created for this tenant",
                        (await store.CommitAsync(job)).Reason
                    );
                }

                await store.CommitAsync(job);
                await using var writer = await store.OpenBlobWriteAsync("file");
                var blob = new KvBatch().SetBlob(await writer.CompleteAsync());

                using (TenantScope.Begin("b"))
                {
                    Assert.Contains("is in use", (await store.CommitAsync(job)).Reason);
                    await RefusedAsync("another tenant", async () => await store.CommitAsync(blob));
                }

                Assert.NotNull(await Jobs(node).FindAsync(id));
                Assert.True((await store.CommitAsync(blob)).IsCommitted);
                using var across = TenantScope.BeginAcross();
                await RefusedAsync(
                    "TenantScope.Begin",
                    async () => await store.GetTextAsync("file")
                );
                await RefusedAsync(
                    "TenantScope.Begin",
                    async () => await store.ScanAsync(KvRange.Prefix("fi"))
                );
                Assert.Single((await store.ScanAsync(KvRange.Prefix(""))).Entries);
            }
        );

    [FullRunFact]
    public Task The_handle_of_a_workflow_is_refused_for_another_tenant() =>
        RunAsync(
            true,
            async node =>
            {
                var caller = FunctionCaller.Create(node.Services);
                using var a = TenantScope.Begin("a");
                await StartAsync(node.Services, "workflow");
                var handle = WorkflowCalls.Get(caller, "crm/flow", "1", WorkflowCalls.Text);

                using (TenantScope.Begin("b"))
                {
                    await StartAsync(node.Services, "workflow");
                    await RefusedAsync("tenant 'a'", () => handle.RaiseEventAsync("go", ""));
                    await RefusedAsync("tenant 'a'", () => handle.CancelAsync());
                    await RefusedAsync("tenant 'a'", () => handle.GetResultAsync());
                }

                Assert.True(await handle.RaiseEventAsync("go", ""));
                Assert.Equal("a", await handle.GetResultAsync());
            }
        );

    [FullRunFact]
    [ExpectsLog(LogId.WorkflowsWithoutTenant)]
    public async Task A_workflow_that_gets_no_tenant_is_reported_and_can_be_ended()
    {
        _isKeyed = false;
        await RunAsync(false, node => StartAsync(node.Services, "workflow"));

        await RunAsync(
            true,
            async node =>
            {
                using var across = TenantScope.BeginAcross();
                var flows = node.Services.GetRequiredService<IWorkflows>();
                Assert.True(await flows.TerminateAsync("crm/flow", "1"));
                Assert.Contains("such as '1', have no tenant", string.Concat(_log.Lines));
            }
        );
    }

    [FullRunTheory]
    [InlineData("timer")]
    [InlineData("workflow")]
    [InlineData("waiting event")]
    public async Task The_work_of_a_tenant_prevents_the_removal_of_tenants(string work)
    {
        await RunAsync(
            true,
            async node =>
            {
                using var scope = TenantScope.Begin("a");
                await StartAsync(node.Services, work);
            }
        );

        await RefusedAsync(work, () => RunAsync(false, _ => Task.CompletedTask));
    }

    [FullRunFact]
    public async Task A_workflow_without_a_key_prevents_the_adoption_by_a_partitioned_app()
    {
        await RunAsync(false, node => StartAsync(node.Services, "workflow"));

        await RefusedAsync("has no tenant", () => RunAsync(true, _ => Task.CompletedTask));
    }

    [FullRunFact]
    public async Task An_idempotency_key_from_before_tenants_drops_no_message()
    {
        _isKeyed = false;
        await RunAsync(
            false,
            async node =>
            {
                await SendAsync(node, "old");
                await Eventually.HoldsAsync(async () =>
                    await Store(node.Services).GetTextAsync("note") == "old"
                );
                await Store(node.Services).DeleteAsync("note");
            }
        );

        await RunAsync(
            true,
            async node =>
            {
                using var scope = TenantScope.Begin("a");
                Assert.Contains(
                    "Use another idempotency key",
                    (await SendAsync(node, "old")).Reason
                );
                Assert.True((await SendAsync(node, "new")).IsCommitted);
                await Eventually.HoldsAsync(async () =>
                    await Store(node.Services).GetTextAsync("note") == "new"
                );
            }
        );

        static ValueTask<CommitResult> SendAsync(WebNode node, string text) =>
            Store(node.Services)
                .CommitAsync(
                    new KvBatch().Enqueue(
                        "note",
                        Encoding.UTF8.GetBytes(text),
                        new MessageOptions { IdempotencyKey = "1" }
                    )
                );
    }

    [FullRunFact]
    [ExpectsLog(LogId.ErasureIncomplete)]
    public async Task Work_of_an_unknown_tenant_is_reported_and_its_history_is_erased()
    {
        _isKeyed = false;
        await RunAsync(
            false,
            async node =>
                await Jobs(node).WaitAsync((await PostAsync(node, "a", isJob: true)).Split('/')[^1])
        );

        await RunAsync(
            true,
            async node =>
            {
                await PostAsync(node, "b", isJob: false);
                using var across = TenantScope.BeginAcross();
                var tenants = node.Services.GetRequiredService<ITenants>();
                var history = node.Services.GetRequiredService<Node>().History!;
                await Eventually.HoldsAsync(async () =>
                    (await history.ListAsync(new())).Entries.Count == 2
                );

                var export = await tenants.ExportAsync("a", Stream.Null);
                Assert.Contains("'crm' has job statuses", export.MissingWork);
                Assert.Equal(export.MissingWork, (await tenants.EraseAsync("a")).MissingWork);
                var kept = Assert.Single((await history.ListAsync(new())).Entries);
                Assert.Equal("b", kept.Context.Baggage.Tenant);
            }
        );
    }

    [FullRunFact]
    [ExpectsLog(LogId.ImportPaused)]
    public async Task A_waiting_job_from_before_tenants_is_listed_exported_and_erased_with_its_tenant()
    {
        var (id, options) = ("", Tomorrow with { PartitionKey = "a" });
        await RunAsync(
            false,
            async node => id = await Jobs(node).EnqueueAsync("crm/who", options: options)
        );

        await RunAsync(
            true,
            async node =>
            {
                using var across = TenantScope.BeginAcross();
                using (TenantScope.Begin("a"))
                {
                    await Eventually.HoldsAsync(async () =>
                        (await Jobs(node).ListAsync()).Jobs.Any(job => job.Id == id)
                    );
                }

                using var file = new MemoryStream();
                var tenants = node.Services.GetRequiredService<ITenants>();
                Assert.Null((await tenants.EraseAsync("b")).MissingWork);
                Assert.Null((await tenants.ExportAsync("a", file)).MissingWork);
                Assert.Null((await tenants.EraseAsync("a")).MissingWork);
                Assert.Null(await Jobs(node).FindAsync(id));

                file.Position = 0;
                await tenants.ImportAsync("a", file);
                Assert.Equal("a", (await Jobs(node).FindAsync(id))?.Tenant);
            }
        );
    }

    [FullRunFact]
    public async Task An_app_whose_keys_name_their_tenant_can_remove_tenants()
    {
        await RunAsync(
            true,
            async node =>
            {
                using var scope = TenantScope.Begin("a");
                await Store(node.Services).SetTextAsync("note_a", "kept");
            }
        );

        await RunAsync(
            false,
            async node => Assert.Equal("kept", await Store(node.Services).GetTextAsync("note_a"))
        );
    }

    [FullRunTheory]
    [InlineData("timer", false)]
    [InlineData("workflow", true)]
    [InlineData("waiting event", true)]
    public async Task Work_that_would_lose_its_carried_tenant_prevents_the_adoption(
        string work,
        bool wasKeyed
    )
    {
        (_isKeyed, _carries) = (wasKeyed, true);
        await RunAsync(false, node => StartCarriedAsync(node, work));

        await RefusedAsync(work, () => RunAsync(true, _ => Task.CompletedTask));
    }

    [FullRunFact]
    [ExpectsLog(LogId.TriggersPaused)]
    public async Task Work_of_an_app_without_keys_keeps_its_carried_tenant()
    {
        (_isKeyed, _carries, var id) = (false, true, "");
        await RunAsync(
            false,
            async node =>
            {
                await StartCarriedAsync(node, "workflow");
                await node.Services.GetRequiredService<Node>().Triggers.PauseAsync();
                await StartCarriedAsync(node, "job");
                id = (await Jobs(node).ListAsync()).Jobs.Single().Id;
            }
        );

        await RunAsync(
            true,
            async node =>
            {
                await node.Services.GetRequiredService<Node>().Triggers.ResumeAsync();
                using var scope = TenantScope.Begin("a");
                var flows = node.Services.GetRequiredService<IWorkflows>();
                Assert.Equal("a", (await Jobs(node).WaitAsync(id))!.Result?.Text);
                Assert.True(await flows.RaiseEventAsync("crm/flow", "1", "go"));
                Assert.Equal("\"a\"", (await flows.WaitAsync("crm/flow", "1"))!.Result?.Text);
            }
        );
    }

    [FullRunTheory]
    [InlineData("crn", "crm", "Share names the app 'crn'")]
    [InlineData("crm", "mial", "Except names the app 'mial'")]
    public async Task Health_names_a_misspelled_app(string shared, string excepted, string expected)
    {
        await using var node = await WebNode.StartAsync(w =>
            w.UseTenants(t => t.Share(shared, "plan").Except(excepted))
                .AddFunction("crm/f", () => "")
        );

        var health = await node
            .Services.GetRequiredService<HealthCheckService>()
            .CheckHealthAsync();

        Assert.Contains(
            expected,
            string.Concat(health.Entries.Values.Select(one => one.Description))
        );
    }

    private static IJobs Jobs(WebNode node) => node.Services.GetRequiredService<IJobs>();

    private static IKvStore Store(IServiceProvider services) =>
        services.GetRequiredKeyedService<IKvStore>("crm");

    private static async Task RefusedAsync(string reason, Func<Task> code) =>
        Assert.Contains(reason, (await Record.ExceptionAsync(code))?.Message);

    private static async Task<string> PostAsync(WebNode node, string tenant, bool isJob)
    {
        var headers = node.Client.DefaultRequestHeaders;
        headers.Clear();
        headers.Add("Tenant", tenant);
        headers.Add("Idempotency-Key", $"{isJob}");
        headers.Add("Prefer", isJob ? "respond-async" : null);
        using var response = await node.Client.PostAsync("/crm/pay", null);
        return response.EnsureSuccessStatusCode().Headers.Location?.ToString()
            ?? await response.Content.ReadAsStringAsync();
    }

    private static async Task StartCarriedAsync(WebNode node, string work)
    {
        await using var scope = node.Services.CreateAsyncScope();
        scope.ServiceProvider.GetRequiredService<RelayTenant>().Id = "a";
        await StartAsync(scope.ServiceProvider, work);
    }

    private static async Task StartAsync(IServiceProvider services, string work)
    {
        if (work == "timer")
        {
            await services
                .GetRequiredKeyedService<ITimers>("crm")
                .SetAsync(new("t", "who", FunctionTimer.Every(Tomorrow.Delay)));
        }
        else if (work == "workflow")
        {
            var flows = services.GetRequiredService<IWorkflows>();
            await flows.StartAsync("crm/flow", "", new WorkflowOptions { Id = "1" });
            await Eventually.HoldsAsync(async () =>
                (await flows.FindAsync("crm/flow", "1"))?.Steps > 0
            );
        }
        else
        {
            await services
                .GetRequiredService<IJobs>()
                .EnqueueAsync("crm/who", options: work == "job" ? null : Tomorrow);
        }
    }

    private async Task RunAsync(bool hasTenants, Func<WebNode, Task> use)
    {
        await using var node = await WebNode.StartAsync(
            w =>
            {
                w.Services.AddScoped(_ => new RelayTenant(isAmbient: false));
                (
                    hasTenants ? w.UseTenants(tenants => tenants.FromHeader("Tenant"))
                    : _carries
                        ? w.CarryScoped<RelayTenant>("tenant", t => t.Id, (t, id) => t.Id = id)
                    : w
                )
                    .Configure(options => options.DataFolder = _folder.FullName)
                    .ConfigureApp("crm", app => app.Partitions(hasTenants && !_isKeyed ? 4 : 1))
                    .AddFunction(
                        "crm/who",
                        (FunctionContext context) => context.PartitionKey,
                        f => f.OnMessage()
                    )
                    .AddFunction(
                        "crm/pay",
                        () => $"{Guid.NewGuid()}",
                        f =>
                            _ = _isKeyed
                                ? f.Post()
                                    .Writes("note_{tenant}")
                                    .PartitionBy("tenant", header: "Tenant")
                                : f.Post().Writes("note")
                    )
                    .AddFunction(
                        "crm/note",
                        async (string text, FunctionContext context) =>
                        {
                            await context.SetTextAsync("note", text);
                        },
                        f => f.OnMessage().Writes("note")
                    )
                    .AddWorkflow(
                        "crm/flow",
                        async (WorkflowContext flow, string _) =>
                        {
                            await flow.WaitForEvent("go");
                            return await flow.Call<string>("who", "");
                        }
                    );
            },
            _separates
                ? http => http.SeparateTenants(request => request.Request.Headers["Tenant"])
                : null,
            build: builder => builder.Logging.AddProvider(_log)
        );
        await Eventually.HoldsAsync(() =>
            !node.Services.GetRequiredService<Node>().Layouts.Changes.Any()
        );
        await use(node);
    }
}
