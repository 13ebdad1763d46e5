using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Exports;
using Waverless.Flow;
using Waverless.Functions;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Jobs.Methods;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;
using Waverless.Testing.Workflows;
using Waverless.Workflows;

namespace Waverless.Testing.JobMethods;

/// <summary>Arguments, results and events above 1 MiB, and streams as arguments.</summary>
public sealed class LargeValueTests
{
    private static readonly byte[] File =
    [
        .. Enumerable.Range(0, 1_500_000).Select(at => (byte)(at % 251)),
    ];
    private static readonly string Hash = Convert.ToHexString(SHA256.HashData(File));
    private static readonly string Text = new('x', 1_500_000);
    private static readonly JobOptions Later = new() { Delay = TimeSpan.FromHours(1) };

    private readonly Runs _runs = new();

    [Theory]
    [InlineData(0)]
    [InlineData(1_500_000)]
    public async Task A_job_method_gets_its_stream_beside_its_other_arguments(int length)
    {
        await using var host = await StartAsync();
        var jobs = host.Services.GetRequiredService<IJobs>();
        var call = FileCabinetJobs.Keep("report", new MemoryStream(File, 0, length));

        var id = await jobs.EnqueueAsync(call);

        Assert.Equal(JobState.Succeeded, (await jobs.WaitAsync(id))!.State);
        Assert.Equal(
            [$"report {Convert.ToHexString(SHA256.HashData(File.AsSpan(0, length)))}"],
            _runs
        );
        await Assert.ThrowsAsync<InvalidOperationException>(() => jobs.EnqueueAsync(call));
    }

    [Fact]
    public async Task A_function_sends_streams_that_it_closes_before_its_commit()
    {
        await using var host = await StartAsync(waverless =>
            waverless.AddFunction(
                "files/forward",
                async (Stream body, FunctionContext context) =>
                {
                    await using (body)
                    {
                        await context.EnqueueStreamAsync("hash", body);
                        body.Position = 0;
                        await context.EnqueueStreamJobAsync(
                            "hash",
                            body,
                            new() { IdempotencyKey = "1" }
                        );
                    }
                },
                f => f.OnMessage().Sends("hash")
            )
        );

        await host.Store("files").EnqueueAsync("forward", File);
        await host.RunUntilIdleAsync();

        Assert.Equal([Hash, Hash], _runs);
    }

    [Fact]
    public async Task A_large_result_starts_the_continuation_of_its_job()
    {
        await using var host = await StartAsync(waverless =>
            waverless.AddFunction("files/copy", (byte[] bytes) => bytes, f => f.OnMessage())
        );
        var jobs = host.Services.GetRequiredService<IJobs>();

        await jobs.EnqueueStreamAsync(
            "files/copy",
            new MemoryStream(File),
            new() { Then = "files/hash" }
        );
        await host.RunUntilIdleAsync();

        Assert.Equal([Hash], _runs);
    }

    [Fact]
    public async Task A_waiting_payload_counts_toward_its_tenant_and_goes_with_a_cancellation()
    {
        await using var host = await StartAsync(waverless =>
            waverless.UseTenants(tenants => tenants.Quota(bytes: 2_000_000))
        );
        var jobs = host.Services.GetRequiredService<IJobs>();
        using var scope = TenantScope.Begin("acme");
        var id = await jobs.EnqueueAsync("files/hash", File, Later);

        var refused = await Assert.ThrowsAsync<KvWriteException>(async () =>
            await jobs.EnqueueTextAsync("files/hash", Text)
        );
        Assert.InRange(await UsageAsync(host), File.Length, 2_000_000);
        await jobs.CancelAsync(id);

        Assert.Contains("the tenant 'acme'", refused.Message);
        await Eventually.HoldsAsync(async () => await UsageAsync(host) == 0);
    }

    [Fact]
    [ExpectsLog(LogId.ImportPaused)]
    public async Task An_export_has_the_payloads_that_an_erasure_deletes()
    {
        await using var host = await StartAsync(waverless => waverless.UseTenants(_ => { }));
        var tenants = host.Services.GetRequiredService<ITenants>();
        using var export = new MemoryStream();
        using (TenantScope.Begin("acme"))
        {
            var jobs = host.Services.GetRequiredService<IJobs>();
            await jobs.EnqueueAsync(FileCabinetJobs.Keep("report", new MemoryStream(File)), Later);
            await host.Store("files").EnqueueAsync("hash", File, new() { Delay = 2 * Later.Delay });
        }

        using var across = TenantScope.BeginAcross();
        await tenants.ExportAsync("acme", export);
        await tenants.EraseAsync("acme");
        Assert.Equal(0, await UsageAsync(host));
        var text = System.Text.Encoding.UTF8.GetString(export.ToArray());
        var start = Convert.ToBase64String(File, 0, 6);
        var edited = text.Replace($"\"{start}", "\"AAAAAAAA", StringComparison.Ordinal);
        using var forged = new MemoryStream(System.Text.Encoding.UTF8.GetBytes(edited));
        var refusal = await Assert.ThrowsAnyAsync<Exception>(async () =>
            await tenants.ImportAsync("acme", forged, new ImportOptions())
        );
        Assert.Contains("not the payload", refusal.Message, StringComparison.Ordinal);
        export.Position = 0;
        await tenants.ImportAsync("acme", export, new ImportOptions());

        Assert.InRange(await UsageAsync(host), File.Length, 3 * File.Length);
        await host.Flow.ResumeAsync(FlowTarget.ForKey("acme"));
        await host.AdvanceAsync(3 * Later.Delay);
        Assert.Equal([$"report {Hash}", Hash], _runs);
    }

    [Fact]
    public async Task A_workflow_has_a_large_input_step_call_and_event_in_each_replay()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, input) =>
            {
                var step = await context.Step("long", () => Task.FromResult(input + "y"));
                var called = await context.Call<string>("upper", step);
                var raised = await context.WaitForEvent<string>("data");
                return $"{input == Text} {called == Text.ToUpperInvariant() + "Y"} {raised == Text}";
            }
        );

        var id = await flow.BeginAsync(Text);
        await flow.RaiseAsync(id, "data", Text);

        Assert.Equal("\"True True True\"", await flow.ResultAsync(id));
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task A_workflow_with_a_result_above_1_MiB_needs_attention()
    {
        await using var flow = await FlowHost.StartAsync((_, _) => Task.FromResult(Text));

        var workflow = await flow.FindAsync(await flow.BeginAsync());

        Assert.Contains("expected at most 1048576", workflow.Error);
    }

    private static async Task<long> UsageAsync(WaverlessTestHost host) =>
        (await host.Services.GetRequiredService<ITenants>().GetUsageAsync("acme")).Sum(one =>
            one.Bytes
        );

    private Task<WaverlessTestHost> StartAsync(Action<IWaverlessBuilder>? more = null) =>
        WaverlessTestHost.StartAsync(waverless =>
        {
            waverless.Services.AddSingleton(_runs);
            waverless
                .AddFileCabinet()
                .AddFunction(
                    "files/hash",
                    (Stream body) => _runs.Add(Convert.ToHexString(SHA256.HashData(body))),
                    f => f.OnMessage()
                );
            more?.Invoke(waverless);
        });
}

[Functions("cabinet")]
public sealed class FileCabinet(Runs runs)
{
    [Job]
    public async Task Keep(string name, Stream content) =>
        runs.Add($"{name} {Convert.ToHexString(await SHA256.HashDataAsync(content))}");
}
