using System.Net.ServerSentEvents;
using Waverless.Outputs;
using Waverless.Search;

namespace LiveProgress;

/// <summary>Finds a job by its tag, and follows it over HTTP and in code.</summary>
internal static class Check
{
    public static async Task<bool> RunAsync(WebApplication app)
    {
        using var client = new HttpClient { BaseAddress = new(app.Urls.First()) };
        using var wanted = await client.PostAsync("/invoices/55/print", null);
        using var other = await client.PostAsync("/invoices/56/print", null);
        var id = await wanted.Content.ReadAsStringAsync();

        var found = await app
            .Services.GetRequiredService<IWorkSearch>()
            .ListJobsAsync(new() { Tags = ["invoice:55"] });
        Console.WriteLine($"search: {found.Jobs.Count} of 2 jobs has the tag invoice:55");

        var before = await ReadIdsAsync(client, count: 5);
        client.DefaultRequestHeaders.Add("Last-Event-ID", before[^1]);
        var after = await ReadIdsAsync(client, int.MaxValue);
        Console.WriteLine($"follow: {before.Count} events, a reconnect, then {after.Count} more");

        var items = await app
            .Services.GetRequiredService<IWorkOutputs>()
            .OfJob(id)
            .FollowAsync()
            .ToListAsync();
        Console.WriteLine($"code: '{items[0].Text}' to '{items[^1].Text}'");
        return found.Jobs is [var job]
            && job.Id == id
            && items is { Count: 21 } and [.., { Text: "succeeded" }]
            && items.Select(item => item.Id).SequenceEqual([.. before, .. after]);
    }

    private static async Task<List<string>> ReadIdsAsync(HttpClient client, int count)
    {
        await using var stream = await client.GetStreamAsync("/invoices/55/progress");
        return await SseParser
            .Create(stream)
            .EnumerateAsync()
            .Where(one => one.EventType != "ping")
            .Select(one => one.EventId!)
            .Take(count)
            .ToListAsync();
    }
}
