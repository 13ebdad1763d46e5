using Microsoft.Extensions.DependencyInjection;
using Waverless.Jobs;
using Waverless.Search;

namespace Waverless.Testing.Guides;

/// <summary>Runs the bulk action of docs/guides/search.md.</summary>
public sealed class BulkGuide
{
    [Fact]
    public async Task An_operation_cancels_the_tagged_jobs_and_expires()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddFunction("billing/remind", (string text) => text, f => f.OnMessage())
        );
        var jobs = host.Services.GetRequiredService<IJobs>();
        var bulk = host.Services.GetRequiredService<IBulkActions>();
        var id = await jobs.EnqueueTextAsync(
            "billing/remind",
            "55",
            new() { Tags = ["customer:7"], Delay = TimeSpan.FromDays(1) }
        );
        var progress = new Progress<BulkOperation>();

        var matches = new JobSearch { Tags = ["customer:7"] };
        var counted = await bulk.PrepareAsync(matches, BulkAction.Cancel);
        var done = await bulk.RunAsync(counted.Id, progress);

        Assert.Equal((1, 1), (counted.Total, done.Changed));
        Assert.Equal(JobState.Cancelled, (await jobs.FindAsync(id))!.State);
        await host.AdvanceAsync(TimeSpan.FromDays(8));
        Assert.Null(await bulk.FindAsync(done.Id));
    }
}
