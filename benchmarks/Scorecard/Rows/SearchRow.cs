using System.Diagnostics;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Jobs;
using Waverless.Runtime;
using Waverless.Search;
using Waverless.Tenancy;

namespace Scorecard.Rows;

/// <summary>A page of jobs among many and among few. The rare jobs wait, and all others have run.</summary>
internal sealed class SearchRow(int many = 1_000_000, int few = 10_000) : IRow
{
    private const int Rounds = 15;
    private const int RoundPages = 20;
    private const int PageJobs = 100;
    private const int BatchJobs = 100;

    public string Name => "search-page";

    public bool IsLong => true;

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await using var large = await FillAsync(data.At("large"), many);
        await using var small = await FillAsync(data.At("small"), few);
        using var across = TenantScope.BeginAcross();
        (string, JobSearch)[] searches =
        [
            ("newest", new()),
            ("rare tag", new() { Tags = ["rare"] }),
            ("rare state", new() { State = JobState.Cancelled }),
            ("still waiting", new() { State = JobState.Waiting }),
            ("rare function", new() { Function = "rare" }),
            ("rare tenant", new() { Tenant = "rare" }),
        ];
        List<Line> lines = [];
        foreach (var (name, search) in searches)
        {
            var errors = 0L;
            async Task<double> Pages(BenchmarkNode node, int pages = RoundPages)
            {
                var work = node.Services.GetRequiredService<IWorkSearch>();
                var began = Stopwatch.GetTimestamp();
                for (var page = 0; page < pages; page++)
                {
                    errors += (await work.ListJobsAsync(search)).Jobs.Count == PageJobs ? 0 : 1;
                }

                return Stopwatch.GetElapsedTime(began).TotalMilliseconds / pages;
            }

            // Later searches find the newest entries in memory.
            var (firstOfFew, first) = (await Pages(small, 1), await Pages(large, 1));
            var rounds = await Comparison.RunAsync(Rounds, () => Pages(large), () => Pages(small));
            lines.Add(
                Line.From(
                    $"page of {many:N0} jobs, {name}",
                    "ms",
                    rounds,
                    Bar.RatioAtMost(2),
                    $"repeated among {few:N0} jobs; the first search took {first:F0} and {firstOfFew:F0} ms",
                    errors
                )
            );
        }

        return lines;
    }

    private static async Task<BenchmarkNode> FillAsync(string folder, int count)
    {
        Func<FunctionContext, Task> run = _ => Task.CompletedTask;
        var node = await BenchmarkNode.StartAsync(
            folder,
            waverless =>
                waverless
                    .AddSearchIndex()
                    .UseTenants(_ => { })
                    .AddFunction("work/common", run, f => f.OnMessage())
                    .AddFunction("work/rare", run, f => f.OnMessage())
        );
        var jobs = node.Services.GetRequiredService<IJobs>();
        var rare = new JobOptions { Tags = ["rare"], Delay = TimeSpan.FromDays(1) };
        for (var part = 0; part < PageJobs; part++)
        {
            using (TenantScope.Begin("rare"))
            {
                await jobs.EnqueueAsync("work/rare", default, rare);
                await jobs.CancelAsync(await jobs.EnqueueAsync("work/rare", default, rare));
            }

            using var scope = TenantScope.Begin("common");
            foreach (var batch in Enumerable.Range(0, count / PageJobs).Chunk(BatchJobs))
            {
                var ids = await Task.WhenAll(
                    batch.Select(_ => jobs.EnqueueAsync("work/common").AsTask())
                );
                await jobs.WaitAsync(ids[^1]);
            }
        }

        return node;
    }
}
