using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Outputs;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Testing.Guests;

/// <summary>What modules and components can both do. The guests check each result themselves.</summary>
public abstract class GuestContract
{
    protected abstract Task<GuestNode> StartAsync(string settings = "");

    // One node runs all checks, because a component takes seconds to compile.
    [Theory]
    [ExpectsLog(LogId.FunctionOutput, LogId.EventFailed, LogId.DeadLetter)]
    [InlineData("atomic")]
    [InlineData("immediate")]
    public async Task A_guest_can_do_what_a_dotnet_function_can(string commit)
    {
        await using var node = await StartAsync($"commit: {commit}");

        await CheckDataAsync(node);
        await CheckLifetimesAsync(node);
        await CheckMessagesAsync(node);
        await CheckJobsAsync(node);
        await CheckTimersAsync(node);
        await CheckWorkflowsAsync(node);
        await CheckFailedEventOfBatchAsync(node);
        await node.Host.Invoke("guest/facts");
        await node.Host.Invoke("guest/calls");
    }

    protected async Task AssertJobOutputAsync()
    {
        await using var node = await StartAsync();
        var id = await node.Host.Services.GetRequiredService<IJobs>().EnqueueAsync("guest/echo");

        var items = node.Host.Services.GetRequiredService<IWorkOutputs>().OfJob(id).FollowAsync();

        Assert.Equal(["half", "succeeded"], await items.Select(item => item.Text).ToListAsync());
    }

    // For a guest that imports no clock.
    private static byte[] TimeOf(GuestNode node) =>
        BitConverter.GetBytes(node.Host.Time.GetUtcNow().ToUnixTimeMilliseconds());

    internal static async Task CheckDataAsync(GuestNode node)
    {
        foreach (
            var (function, value) in new[]
            {
                ("scans", "a"),
                ("keys", "apple"),
                ("batches", "whole"),
                ("locks", "locked"),
            }
        )
        {
            await node.Host.Invoke($"guest/{function}");
            Assert.Equal(value, await node.Store.GetTextAsync("k_a"));
            await node.Store.CommitAsync(new KvBatch().Delete("k_a").Set("k_old", "old"u8));
        }

        await node.Host.Invoke("guest/blobs");
        using var blob = await node.Store.OpenBlobReadAsync("k_a");
        Assert.Equal("a/b", blob?.ContentType);
    }

    private static async Task CheckLifetimesAsync(GuestNode node)
    {
        await node.Host.Invoke("guest/lifetimes", TimeOf(node));

        var now = node.Host.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var entries = await node.Store.GetManyAsync(["k_1", "k_2", "k_3"]);
        Assert.Equal([1000, 2000, 3000], entries.Select(entry => entry?.DeadlineMs - now));
    }

    private static async Task CheckMessagesAsync(GuestNode node)
    {
        await node.Host.Invoke("guest/messages");

        // The cron timer of a later check expects a full minute.
        await node.Host.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(["1 Normal", "2 Normal", "late High acme"], node.ResponsesOf("net/sink"));
        Assert.Equal(["acme"], node.ResponsesOf("keyed/key"));
    }

    private static async Task CheckJobsAsync(GuestNode node)
    {
        node.Host.ClearRecords();
        var id = (await node.Host.Invoke("guest/jobs")).Text;
        await node.Host.RunUntilIdleAsync();

        var job = await node.Host.Services.GetRequiredService<IJobs>().FindAsync(id);
        Assert.Equal(("tea", "half"), (job?.Result?.Text, job?.ProgressText));
        Assert.Equal(["tea Normal"], node.ResponsesOf("net/sink"));
    }

    private static async Task CheckTimersAsync(GuestNode node)
    {
        await node.Host.Invoke("guest/timers", TimeOf(node));
        await node.Host.AdvanceAsync(TimeSpan.FromSeconds(7));

        Assert.Equal(["at", "after", "every", "cron", "every"], node.ResponsesOf("guest/ring"));
        var left = await node.Host.Services.GetRequiredKeyedService<ITimers>("guest").ListAsync();
        Assert.Contains(
            left,
            state => state.Timer is { Name: "cron", When.Misfire: MisfirePolicy.All }
        );
        Assert.Contains(left, state => state.Timer is { Name: "every", When.MayOverlap: true });
    }

    private static async Task CheckWorkflowsAsync(GuestNode node)
    {
        await node.Host.Invoke("guest/workflows");
        await node.Host.AdvanceAsync(TimeSpan.FromSeconds(1));

        var workflows = node.Host.Services.GetRequiredService<IWorkflows>();
        Assert.Equal("42", (await workflows.FindAsync("net/flow", "a"))?.Result?.Text);
        Assert.Equal(WorkflowState.Cancelled, (await workflows.FindAsync("net/flow", "b"))?.State);
    }

    private static async Task CheckFailedEventOfBatchAsync(GuestNode node)
    {
        await node.Store.CommitAsync(
            new KvBatch().Set("e_1", "one"u8).Set("e_2", "bad"u8).Set("e_3", "three"u8)
        );

        var failure = await Assert.ThrowsAsync<FailedEventsException>(() =>
            node.Host.AdvanceAsync(TimeSpan.FromSeconds(2))
        );

        Assert.Single(failure.DeadLetters);
        Assert.Contains("bad value", failure.Message);
        Assert.Equal("one", await node.Store.GetTextAsync("k_1"));
        Assert.Null(await node.Store.GetTextAsync("k_2"));
        Assert.Equal("three", await node.Store.GetTextAsync("k_3"));
    }
}
