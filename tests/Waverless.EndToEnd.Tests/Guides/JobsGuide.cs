using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Functions;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.EndToEnd.Guides;

/// <summary>The code of docs/guides/jobs.md.</summary>
public sealed class JobsGuide
{
    [Fact]
    public async Task A_job_reports_its_progress_and_result()
    {
        await using var host = await GuideHost.StartAsync(Add);
        var jobs = host.Services.GetRequiredService<IJobs>();

        var id = await jobs.EnqueueTextAsync("shop/import", "tea\nmilk");

        var job = await jobs.FindAsync(id);
        var state = job!.State; // Waiting, Running, Retrying, Succeeded, Failed or Cancelled

        job = await jobs.WaitAsync(id);
        Assert.True(Enum.IsDefined(state));
        Assert.Equal("2 lines", job!.Result!.Value.Text);
        Assert.Equal("milk", await host.Store("shop").GetTextAsync("item_1"));
    }

    [Fact]
    public async Task A_job_can_have_a_continuation_or_be_committed_with_data()
    {
        await using var host = await GuideHost.StartAsync(Add);
        var jobs = host.Services.GetRequiredService<IJobs>();
        var store = host.Store("shop");

        var later = await jobs.EnqueueTextAsync(
            "shop/import",
            "tea",
            new JobOptions
            {
                Delay = TimeSpan.FromSeconds(1),
                Then = "report",
                OnFailure = "alert",
            }
        );

        var id = jobs.NewId("shop/import");
        await store
            .CommitAsync(
                new KvBatch()
                    .Set("import_7", Encoding.UTF8.GetBytes(id))
                    .EnqueueJob(id, "shop/import", "tea"u8)
            )
            .EnsureCommittedAsync();

        var first = await jobs.WaitAsync(later);
        var next = await jobs.WaitAsync(first!.ContinuedBy!);
        Assert.Equal("report: 1 lines", next!.Result!.Value.Text);
        Assert.Equal(JobState.Succeeded, (await jobs.WaitAsync(id))!.State);
    }

    private static void Add(IWaverlessBuilder waverless)
    {
        waverless.AddJobsGuideImportFunctions();
        waverless.AddFunction(
            "shop/report",
            (string text) => $"report: {text}",
            f => f.OnMessage()
        );
        waverless.AddFunction("shop/alert", (string failure) => failure, f => f.OnMessage());
    }

    [Functions("shop")]
    public static class ImportFunctions
    {
        [QueueTrigger, HttpTrigger(HttpVerb.Post), Writes("item_{}"), Function(TimeoutMs = 600_000)]
        public static async Task<string> ImportAsync(string text, FunctionContext context)
        {
            var lines = text.Split('\n');
            for (var i = 0; i < lines.Length; i++)
            {
                context.CancellationToken.ThrowIfCancellationRequested();
                await context.SetTextAsync($"item_{i}", lines[i]);
                context.ReportProgress((i + 1.0) / lines.Length, $"line {i + 1}");
            }

            return $"{lines.Length} lines";
        }
    }
}
