using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Playwright;
using Waverless.Dashboard.Hosts;
using Waverless.Functions;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Outputs;
using Waverless.Runtime;

namespace Waverless.Dashboard.Views;

/// <summary>Jobs are counted and listed, and their pages show what has happened.</summary>
public sealed class JobTests(Site site)
{
    private const string Scan = "jobs/scanner_service_scan_library";
    private const string Extract = "jobs/document_service_extract_text_and_cover";

    private volatile bool _isOffline = true;

    [DeepRunFact]
    public async Task A_running_job_shows_its_progress_and_is_cancelled()
    {
        await using var tab = await site.OpenAsync("jobs?app=shop&function=export");
        using var request = new HttpRequestMessage(HttpMethod.Post, "shop/export");
        request.Headers.Add("Prefer", "respond-async");
        using var accepted = await site.Client.SendAsync(request);
        accepted.EnsureSuccessStatusCode();

        await tab.SeeAsync("40 %");
        await tab
            .Page.Locator("option", new() { HasText = "running (1)" })
            .WaitForAsync(new() { State = WaitForSelectorState.Attached });
        await tab.AssertAccessibleAsync();
        await tab.PictureAsync("jobs");
        await tab.Link("shop/export").ClickAsync();
        await tab.SeeAsync("page 4 of 10");
        await tab.Button("Cancel the job").ClickAsync();
        await tab.Answer("Cancel the job").ClickAsync();
        await tab.SeeAsync("The job was cancelled.");
        tab.AssertCalm();
    }

    [FullRunFact]
    [ExpectsLog(Faults.Functions)]
    public async Task A_failed_job_is_found_from_the_overview_explained_and_retried()
    {
        await using var cluster = await LiveCluster.StartAsync(1, configure: Add);
        var jobs = cluster.Services.GetRequiredService<IJobs>();
        await jobs.WaitAsync(await ScanAsync(jobs, "Comics"));
        await Eventually.HoldsAsync(async () =>
            (await jobs.ListAsync(new() { State = JobState.Failed })).Jobs.Count == 1
        );
        await using var tab = await site.OpenAsync("overview", cluster.Address);
        await tab.SeeAsync("Failed jobs");
        await tab.AssertAccessibleAsync();
        await tab.PictureAsync("overview-jobs");

        await tab.Page.GetByText("Failed jobs").ClickAsync();
        await tab.SeeAsync("path: \"offline.pdf\"");
        await tab.Link(Extract).ClickAsync();
        await tab.SeeAsync("Attempt 2");
        await tab.SeeAsync("The share is offline.");
        await tab.SeeAsync("Opening offline.pdf with ***");
        await tab.SeeAsync(Site.Markup);
        await tab.SeeAsync("9007199254740993");
        Assert.DoesNotContain("hunter22", await tab.Page.ContentAsync());
        await tab.AssertAccessibleAsync();
        await tab.Page.GetByText("Stack trace").First.ClickAsync();
        await tab.PictureAsync("job");

        _isOffline = false;
        await tab.Button("Retry the job").ClickAsync();
        await tab.SeeAsync("\"pages\": 12");
        await Assertions.Expect(tab.Page.Locator(".attempts > li")).ToHaveCountAsync(3);

        await tab.Link(Scan).ClickAsync();
        await tab.SeeAsync("Code of the host");
        await tab.SeeAsync("found offline.pdf");
        await tab.AssertAccessibleAsync();
        await tab.PictureAsync("job-parent");
        tab.AssertCalm();
    }

    [DeepRunFact]
    public async Task The_list_shows_the_whole_name_and_the_arguments_of_a_job_that_hangs()
    {
        _isOffline = false;
        await using var cluster = await LiveCluster.StartAsync(1, configure: Add);
        var jobs = cluster.Services.GetRequiredService<IJobs>();
        await ScanAsync(jobs, "Bücher");
        await jobs.EnqueueTextAsync(
            Scan,
            """{"name":"Manga"}""",
            new() { Delay = TimeSpan.FromHours(2) }
        );
        var id = await jobs.EnqueueTextAsync(Extract, """{"id":8,"path":"endless.pdf"}""");
        await using var tab = await site.OpenAsync("jobs", cluster.Address);

        await tab.SeeAsync("path: \"endless.pdf\"");
        await tab.SeeAsync("running");
        await tab.SeeAsync("name: \"Bücher\"");
        var cut = await tab.Page.EvaluateAsync<int>(
            "[...document.querySelectorAll('.two-lines > a')]"
                + ".filter(cell => cell.scrollWidth > cell.clientWidth).length"
        );
        Assert.Equal(0, cut);
        await tab.PictureAsync("job-list");

        await tab.Page.SetViewportSizeAsync(390, 800);
        await tab.PictureAsync("job-list-phone");
        await tab.GoAsync(new(cluster.Address, $"/_waverless/#/jobs/{id}"));
        await tab.SeeAsync("when the attempt ends");
        await tab.AssertAccessibleAsync();
        await tab.PictureAsync("job-phone");
        Assert.True(await jobs.CancelAsync(id));
        tab.AssertCalm();
    }

    [DeepRunTheory]
    [InlineData(1)]
    [InlineData(2)]
    [ExpectsLog(Faults.Functions)]
    public async Task Each_attempt_in_a_cluster_shows_its_node_and_its_log_lines(int node)
    {
        await using var cluster = await LiveCluster.StartAsync(
            2,
            configure: waverless =>
                waverless.AddFunction(
                    "app/work",
                    (FunctionContext job) =>
                    {
                        job.Log(LogLevel.Information, $"line of {job.Attempt}");
                        return job.Attempt > 1
                            ? 1
                            : throw new InvalidOperationException("Too early.");
                    },
                    f => f.OnMessage().Affinity([], nodeIds: [node])
                )
        );
        var jobs = cluster.Services.GetRequiredService<IJobs>();
        var job = await jobs.WaitAsync(await jobs.EnqueueAsync("app/work"));

        await using var tab = await site.OpenAsync($"jobs/{job!.Id}", cluster.Address);

        await tab.SeeAsync("line of 1");
        await tab.SeeAsync("line of 2");
        await Assertions
            .Expect(tab.Page.Locator(".attempts > :is(.ok, .error)").GetByText($"Node {node}"))
            .ToHaveCountAsync(2);
        tab.AssertCalm();
    }

    private static ValueTask<string> ScanAsync(IJobs jobs, string name) =>
        jobs.EnqueueJsonAsync(Scan, new Library(7, name, Force: true));

    private void Add(IWaverlessBuilder waverless) =>
        waverless
            .AddFunction(Scan, FindAsync, f => f.OnMessage().Sends(Extract))
            .AddFunction(
                Extract,
                ExtractAsync,
                f =>
                    f.OnMessage()
                        .Retry(2, TimeSpan.FromMilliseconds(10))
                        .Timeout(TimeSpan.FromMinutes(10))
            );

    private static async Task FindAsync(Library library, FunctionContext job)
    {
        job.Log(LogLevel.Information, $"Scanning {library.Name}");
        foreach (var path in (string[])["dune.epub", "offline.pdf"])
        {
            job.AppendOutput($"found {path}");
            await job.EnqueueJsonJobAsync(
                Extract,
                new Document(9007199254740993, path, Site.Markup, "hunter22")
            );
        }
    }

    private async Task<Text> ExtractAsync(Document document, FunctionContext job)
    {
        job.Log(LogLevel.Information, $"Opening {document.Path} with {document.Password}");
        await Task.Delay(
            document.Path == "endless.pdf" ? Timeout.Infinite : 0,
            job.CancellationToken
        );
        return _isOffline && document.Path == "offline.pdf"
            ? throw new IOException("The share is offline.")
            : new Text(12);
    }

    private sealed record Library(int LibraryId, string Name, bool Force);

    private sealed record Document(
        long Id,
        string Path,
        string? Title = null,
        [Sensitive] string? Password = null
    );

    private sealed record Text(int Pages);
}
