using Microsoft.Extensions.DependencyInjection;
using Waverless.Dashboard.Hosts;
using Waverless.Jobs;

namespace Waverless.Dashboard.Views;

/// <summary>The matches of a search are listed, counted and changed.</summary>
public sealed class SearchTests(Site site)
{
    [FullRunFact]
    public async Task Jobs_are_found_by_tag_and_cancelled_after_a_count()
    {
        var jobs = site.Services.GetRequiredService<IJobs>();
        ValueTask<string> EnqueueAsync(string tag) =>
            jobs.EnqueueTextAsync(
                "shop/mail",
                "",
                new() { Delay = TimeSpan.FromDays(1), Tags = [tag] }
            );

        await using var tab = await site.OpenAsync("search?kind=jobs");
        var (first, other) = (await EnqueueAsync("invoice:55"), await EnqueueAsync("invoice:56"));
        await EnqueueAsync("invoice:55");
        await tab.Field("Tags").FillAsync("invoice:55");
        await Eventually.HoldsAsync(() => tab.Page.Url.Contains("tag="));
        await tab.Field("Created from").FillAsync("2020-01-01T00:00");
        await tab.SeeAsync(first);

        await tab.Button("Cancel all").ClickAsync();
        await tab.SeeAsync("Cancel 2 jobs?");
        var later = await EnqueueAsync("invoice:55");
        await tab.Answer("Cancel 2 jobs").ClickAsync();
        await tab.SeeAsync("2 changed, 0 skipped, 0 failed");
        await tab.SeeAsync(later);
        await tab.AssertAccessibleAsync();
        await tab.PictureAsync("search");

        Assert.Equal(JobState.Cancelled, (await jobs.FindAsync(first))!.State);
        Assert.True(await jobs.CancelAsync(other));
        Assert.True(await jobs.CancelAsync(later));
        tab.AssertCalm();
    }
}
