using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using Waverless.Dashboard.Hosts;
using Waverless.Jobs;
using Waverless.Outputs;
using Waverless.Runtime;
using Waverless.SampleProcesses;

namespace Waverless.Dashboard.Serving;

public sealed class LiveOutputTests
{
    /// <summary>Follows beside the sample's own script, and never closes its source.</summary>
    private const string Follow = """
        () => {
          window.seen = [];
          window.probe = new EventSource(source.url);
          for (const type of ["message", "reset", "end"])
            probe.addEventListener(type, e => seen.push(JSON.parse(e.data).text || type));
        }
        """;

    [FullRunFact]
    public async Task A_browser_resumes_after_its_host_was_killed_and_stops_after_the_end()
    {
        await using var browser = await Chromium.StartAsync();
        Assert.SkipWhen(browser is null, Chromium.Missing);
        var folder = Directory.CreateTempSubdirectory("waverless-output-");
        var url = $"http://127.0.0.1:{FreePorts.Find()}";
        string[] settings = [$"--urls={url}", $"--Waverless:DataFolder={folder.FullName}"];
        var page = await (await browser.OpenAsync(800, 600, ColorScheme.Light)).NewPageAsync();
        page.SetDefaultTimeout(120_000);

        await using (var first = ChildProcess.Start("LiveProgress", [.. settings, "--PageMs=-1"]))
        {
            await first.WaitForLineAsync("Open http");
            await page.GotoAsync(url);
            await page.GetByRole(AriaRole.Button, new() { Name = "Print" }).ClickAsync();
            await page.GetByText("page 1 of 20").WaitForAsync();
            await page.EvaluateAsync(Follow);
            await page.WaitForFunctionAsync("seen.length > 0");
            await first.KillAsync();
        }

        await using (ChildProcess.Start("LiveProgress", [.. settings, "--PageMs=1"]))
        {
            await page.WaitForFunctionAsync("probe.readyState === EventSource.CLOSED");
            await page.GetByText("succeeded").WaitForAsync();
        }

        var pages = Enumerable
            .Range(1, 20)
            .Select(number => $"Invoice 55: page {number} of 20")
            .ToList();
        string[] expected = [pages[0], "reset", .. pages, "succeeded"];
        Assert.Equal(expected, await page.EvaluateAsync<string[]>("seen"));
        Assert.Equal(pages, await page.Locator("li").AllTextContentsAsync());
        folder.Delete(recursive: true);
    }

    [FullRunFact]
    public async Task A_waiting_reader_is_woken_by_each_node_of_a_cluster()
    {
        using var received = new SemaphoreSlim(0);
        await using var cluster = await LiveCluster.StartAsync(
            2,
            configure: w =>
                w.ConfigureApp("app", app => app.Partitions(16))
                    .AddFunction(
                        "app/work",
                        async (FunctionContext job, CancellationToken ct) =>
                        {
                            foreach (var letter in "abc")
                            {
                                job.AppendOutput($"{letter}");
                                await received.WaitAsync(ct);
                            }
                        },
                        f => f.OnMessage()
                    )
        );

        for (var count = 0; count < 12; count++)
        {
            var (id, seen) = (
                await cluster.Services.GetRequiredService<IJobs>().EnqueueAsync("app/work"),
                ""
            );
            await foreach (
                var item in cluster
                    .Services.GetRequiredService<IWorkOutputs>()
                    .OfJob(id)
                    .FollowAsync()
            )
            {
                seen += item.Text;
                if (item.Kind == WorkOutputKind.Data)
                {
                    received.Release();
                }
            }

            Assert.EndsWith("abcsucceeded", seen, StringComparison.Ordinal);
        }
    }
}
