using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Functions;
using Waverless.Jobs;
using Waverless.Outputs;
using Waverless.Runtime;

namespace Waverless.Testing.Guides;

/// <summary>Runs the code of docs/guides/output.md.</summary>
public sealed class OutputGuide
{
    [Fact]
    public async Task A_job_appends_within_the_quota()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
        {
            waverless.AddFunction(
                "shop/import",
                (FunctionContext context) => context.AppendOutput("Done"),
                f => f.OnMessage()
            );
            waverless.ConfigureApp("shop", app => app.OutputQuota(1L << 30));
        });
        var jobs = host.Services.GetRequiredService<IJobs>();

        var job = await jobs.WaitAsync(await jobs.EnqueueAsync("shop/import"));

        Assert.Equal((JobState.Succeeded, "true"), (job!.State, job.Result?.Text));
    }

    [Fact]
    public async Task A_reader_collects_the_lines_of_a_job()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var host = await WaverlessTestHost.StartAsync(
            waverless => waverless.AddImportFunctions(),
            ct
        );
        var outputs = host.Services.GetRequiredService<IWorkOutputs>();
        var id = await host
            .Services.GetRequiredService<IJobs>()
            .EnqueueTextAsync("shop/import", "tea\nmilk", ct: ct);
        List<WorkOutputItem> shown = [];

        await foreach (var item in outputs.OfJob(id).FollowAsync(after: null, ct))
        {
            if (item.Kind == WorkOutputKind.Reset)
            {
                shown.RemoveAll(earlier => item.Step == 0 || earlier.Step == item.Step);
            }
            else if (item.Kind == WorkOutputKind.Data)
            {
                shown.Add(item);
            }
        }

        Assert.Equal(["Imported tea", "Imported milk"], shown.Select(item => item.Text));
    }
}

[Functions("shop")]
public static class ImportFunctions
{
    [QueueTrigger, HttpTrigger(HttpVerb.Post)]
    public static void Import(string csv, FunctionContext context)
    {
        foreach (var line in csv.Split('\n'))
        {
            context.AppendOutput($"Imported {line}");
        }
    }
}
