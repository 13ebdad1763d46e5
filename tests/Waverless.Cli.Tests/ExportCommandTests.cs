using Microsoft.Extensions.DependencyInjection;
using Waverless.Cli.Hosts;
using Waverless.Jobs;
using Waverless.Workflows;

namespace Waverless.Cli;

public sealed class ExportCommandTests
{
    [FullRunFact]
    public async Task An_export_that_lacks_work_prints_a_warning()
    {
        var called = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var node = new ToolNode
        {
            Configure = w =>
                w.AddWorkflow(
                        "desk/order",
                        async (WorkflowContext flow, string input) =>
                            await flow.Call("bank/pay", input)
                    )
                    .AddWorkflow(
                        "bank/pay",
                        async (WorkflowContext flow, string _) =>
                        {
                            called.TrySetResult();
                            await flow.Sleep(TimeSpan.FromDays(1));
                        }
                    ),
        };
        await node.InitializeAsync();
        await node.Services.GetRequiredService<IWorkflows>().StartAsync("desk/order", "book");
        await called.Task;

        var result = await node.Tool.RunAsync("export", "desk.jsonl", "--app", "desk");

        Assert.Contains(
            "--data-only. A workflow was waiting for 'bank/pay'",
            result.Ends(ExitCode.Ok).Error
        );
    }

    [FullRunFact]
    [ExpectsLog(LogId.ErasureIncomplete)]
    public async Task An_erasure_that_leaves_a_job_from_before_tenants_prints_a_warning()
    {
        var folder = Directory.CreateTempSubdirectory();
        await using (var before = await StartAsync(hasTenants: false))
        {
            var jobs = before.Services.GetRequiredService<IJobs>();
            await jobs.WaitAsync(
                await jobs.EnqueueAsync("desk/work", options: new() { PartitionKey = "acme" })
            );
        }

        await using (var node = await StartAsync(hasTenants: true))
        {
            var result = await node.Tool.RunAsync("tenant", "erase", "acme", "--yes");
            Assert.Contains("'desk' has job statuses", result.Ends(ExitCode.Ok).Error);
        }

        folder.Delete(recursive: true);

        async Task<ToolNode> StartAsync(bool hasTenants)
        {
            var started = new ToolNode
            {
                Configure = w =>
                    (hasTenants ? w.UseTenants(tenants => tenants.Except("shop").Except("fn2")) : w)
                        .Configure(options => options.DataFolder = folder.FullName)
                        .AddFunction("desk/work", () => "", f => f.OnMessage())
                        .AddFunction(
                            "desk/note",
                            () => "",
                            f =>
                                f.Post()
                                    .Writes("note_{tenant}")
                                    .PartitionBy("tenant", header: "Tenant")
                        ),
            };
            await started.InitializeAsync();
            return started;
        }
    }

    [FullRunFact]
    public async Task A_tenant_is_exported_erased_and_imported_under_another_id()
    {
        await using var node = new ToolNode
        {
            Configure = w => w.UseTenants(tenants => tenants.Except("shop")),
        };
        await node.InitializeAsync();
        await RunAsync("kv set fn2 ~tenant/acme/note hello");

        await RunAsync("export acme.jsonl --tenant acme");
        await RunAsync("export acme.jsonl --tenant acme", ExitCode.Usage);
        await RunAsync("tenant erase acme", ExitCode.Usage);
        Assert.StartsWith("Erased 1 key", await RunAsync("tenant erase acme --yes"));
        Assert.StartsWith(
            "Imported 1 key",
            await RunAsync("import acme.jsonl --tenant globex --data-only")
        );

        Assert.Matches(@"^TENANT\s+globex\s*$", await RunAsync("tenant ls"));
        Assert.Contains(
            """{"type":"key","app":"fn2","key":"note","text":"hello"}""",
            await RunAsync("export - --tenant globex")
        );

        async Task<string> RunAsync(string line, ExitCode exit = ExitCode.Ok) =>
            (await node.Tool.RunAsync(line.Split(' '))).Ends(exit).Out;
    }
}
