using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Waverless.Events;
using Waverless.Hosting.Health;
using Waverless.Hosting.Support;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Hosting;

/// <summary>Waiting work on a volume that another program has filled.</summary>
[ExpectsLog(LogId.DiskFull, LogId.BookkeepingRefused)]
public sealed class FullVolumeWorkTests : IDisposable
{
    private const int Count = 20;
    private const long Reserve = 16 << 20;

    private readonly TmpfsMount _volume = TmpfsMount.OrSkip(mebibytes: 128);
    private readonly ConcurrentQueue<string> _runs = new();
    private readonly TaskCompletionSource _isOpen = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    private string Filler => Path.Combine(_volume.Folder, "filler");

    public void Dispose() => _volume.Dispose();

    [Fact]
    public async Task Messages_jobs_and_workflows_end_exactly_once_in_the_reserve()
    {
        await using var node = await StartAsync();
        var (jobs, flows) = await EnqueueAsync(node);
        await FillAsync(node, freeBytes: Reserve * 7 / 8);

        _isOpen.SetResult();

        await AssertEndedAsync(node, jobs, flows);
        await Assert.ThrowsAsync<KvWriteException>(async () =>
            await JobsOf(node).EnqueueJsonAsync("shop/send", "new")
        );
    }

    [Fact]
    [ExpectsLog(LogId.TriggersPaused)]
    public async Task Work_does_not_start_without_room_for_its_end_and_health_names_it()
    {
        await using var node = await StartAsync();
        var triggers = node.Services.GetRequiredService<ITriggerSwitch>();
        _isOpen.SetResult();
        await triggers.PauseAsync();
        var (jobs, flows) = await EnqueueAsync(node);
        await FillAsync(node, freeBytes: Reserve / 4);

        await triggers.ResumeAsync();
        await Eventually.HoldsAsync(() =>
            node.Node.Health.HasFailed(RoomStage.Work, Apps.FunctionAddress.Parse("shop/send"))
            && node.Node.Health.HasFailed(RoomStage.Work, Apps.FunctionAddress.Parse("shop/flow"))
        );

        var health = node.Services.GetRequiredService<StoreHealth>();
        Assert.Empty(_runs);
        Assert.Contains("Waiting work does not start", health.Problem, StringComparison.Ordinal);
        Assert.Null(health.Failure);

        File.Delete(Filler);
        Assert.Null(health.Problem);
        await AssertEndedAsync(node, jobs, flows);
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter)]
    public async Task Cancelling_and_dropping_use_the_reserve()
    {
        await using var node = await StartAsync();
        var letters = node.Services.GetRequiredService<IDeadLetters>();
        var job = await JobsOf(node)
            .EnqueueJsonAsync("shop/send", "job", new JobOptions { Delay = TimeSpan.FromDays(1) });
        var cancelled = await FlowsOf(node).StartAsync("shop/wait", "a");
        var terminated = await FlowsOf(node).StartAsync("shop/wait", "b");
        var failing = await JobsOf(node).EnqueueJsonAsync("shop/fail", "job");
        await FillAsync(node, freeBytes: Reserve * 7 / 8);
        _isOpen.SetResult();

        Assert.True(await JobsOf(node).CancelAsync(job));
        Assert.True(await FlowsOf(node).CancelAsync("shop/wait", cancelled));
        Assert.True(await FlowsOf(node).TerminateAsync("shop/wait", terminated));

        Assert.Equal(JobState.Cancelled, (await JobsOf(node).WaitAsync(job))?.State);
        Assert.Equal(
            WorkflowState.Cancelled,
            (await FlowsOf(node).WaitAsync("shop/wait", cancelled))?.State
        );
        Assert.Equal(
            WorkflowState.Terminated,
            (await FlowsOf(node).WaitAsync("shop/wait", terminated))?.State
        );
        Assert.Equal(JobState.Failed, (await JobsOf(node).WaitAsync(failing))?.State);
        var page = await Eventually.ReadAsync(
            async () => await letters.ListAsync(new() { App = "shop" }),
            found => found.Letters.Count > 0
        );
        Assert.True(await letters.DropAsync(Assert.Single(page.Letters).Id));
        await Eventually.HoldsAsync(() => node.Node.Backlog.Of("shop") == 0);
    }

    [Fact]
    [ExpectsLog(LogId.TriggersPaused)]
    public async Task A_host_starts_on_a_volume_without_a_free_byte_and_ends_its_work()
    {
        List<string> jobs,
            flows;
        await using (var first = await StartAsync())
        {
            await first.Services.GetRequiredService<ITriggerSwitch>().PauseAsync();
            (jobs, flows) = await EnqueueAsync(first);
            for (var i = 0; i < 150; i++)
            {
                Assert.True(
                    (
                        await first.Store("shop").SetAsync($"file_{i}", RandomBytes(100_000))
                    ).IsCommitted
                );
            }

            await first.Host.StopAsync();
        }

        Fill(freeBytes: 0);
        _isOpen.SetResult();
        await using var node = await StartAsync();
        await node.Services.GetRequiredService<ITriggerSwitch>().ResumeAsync();

        await AssertEndedAsync(node, jobs, flows);
        Assert.True((await node.Store("shop").DeleteAsync("file_0")).IsCommitted);
        var health = await node
            .Services.GetRequiredService<HealthCheckService>()
            .CheckHealthAsync();
        Assert.Equal(HealthStatus.Healthy, health.Entries["waverless-live"].Status);
    }

    private static IJobs JobsOf(TestNode node) => node.Services.GetRequiredService<IJobs>();

    private static IWorkflows FlowsOf(TestNode node) =>
        node.Services.GetRequiredService<IWorkflows>();

    private static byte[] RandomBytes(int count) =>
        System.Security.Cryptography.RandomNumberGenerator.GetBytes(count);

    private static async Task<(List<string> Jobs, List<string> Flows)> EnqueueAsync(TestNode node)
    {
        List<string> jobs = [];
        List<string> flows = [];
        for (var i = 0; i < Count; i++)
        {
            await node.Store("shop").EnqueueJsonAsync("shop/send", $"message{i}");
            jobs.Add(await JobsOf(node).EnqueueJsonAsync("shop/send", $"job{i}"));
            flows.Add(await FlowsOf(node).StartAsync("shop/flow", $"flow{i}"));
        }

        return (jobs, flows);
    }

    private async Task AssertEndedAsync(TestNode node, List<string> jobs, List<string> flows)
    {
        await Eventually.HoldsAsync(() => node.Node.Backlog.Of("shop") == 0);
        foreach (var (job, flow) in jobs.Zip(flows))
        {
            Assert.Equal(JobState.Succeeded, (await JobsOf(node).WaitAsync(job))?.State);
            Assert.Equal(
                WorkflowState.Succeeded,
                (await FlowsOf(node).WaitAsync("shop/flow", flow))?.State
            );
        }

        // Each workflow has two steps.
        Assert.Equal(4 * Count, _runs.Count);
        Assert.Distinct(_runs);
    }

    private void Fill(long freeBytes) =>
        File.AppendAllBytes(
            Filler,
            new byte[Math.Max(0, new DriveInfo(_volume.Folder).AvailableFreeSpace - freeBytes)]
        );

    /// <summary>Fills the volume. A large write then makes the store check the free space.</summary>
    private async Task FillAsync(TestNode node, long freeBytes)
    {
        Fill(freeBytes);
        var large = new KvBatch().Set("c", new byte[600_000]).Set("d", new byte[600_000]);
        Assert.Equal(
            CommitRejection.StorageFull,
            (await node.Store("shop").CommitAsync(large)).Rejection
        );
    }

    private async Task<int> RunAsync(string name)
    {
        _runs.Enqueue(name);
        await _isOpen.Task;
        return 1;
    }

    private async Task SendAsync(string name, FunctionContext context)
    {
        await RunAsync(name);
        await context.SetTextAsync($"sent_{_runs.Count}", name);
    }

    private async Task<int> FlowAsync(WorkflowContext flow, string name) =>
        await flow.Step("first", () => RunAsync($"{name}/1"))
        + await flow.Step("second", () => RunAsync($"{name}/2"));

    private async Task FailAsync(string name)
    {
        await RunAsync(name);
        throw new InvalidOperationException("The partner is down.");
    }

    private Task<TestNode> StartAsync() =>
        TestNode.StartAsync(
            w =>
                w.AddFunction("shop/send", SendAsync, f => f.OnMessage().Writes("sent_{number}"))
                    .AddFunction("shop/fail", FailAsync, f => f.OnMessage().Retry(attempts: 1))
                    .AddWorkflow(
                        "shop/flow",
                        (WorkflowContext flow, string name) => FlowAsync(flow, name)
                    )
                    .AddWorkflow(
                        "shop/wait",
                        (WorkflowContext flow, string name) => flow.WaitForEvent<string>(name)
                    ),
            TestNode.Settings(("DataFolder", Path.Combine(_volume.Folder, "data")))
        );
}
