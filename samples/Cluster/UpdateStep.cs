using System.Globalization;
using System.Text.Json;

namespace ClusterSample;

/// <summary>
/// Replaces the hosts one at a time by hosts with version 2 of <see cref="NewsApp"/>, while users call
/// the routes of both versions. No request is repeated.
/// </summary>
internal static class UpdateStep
{
    private static readonly TimeSpan Overlap = TimeSpan.FromSeconds(2);

    public static async Task<string> RunAsync(PostgresCluster cluster)
    {
        // An existing database may contain the counts of earlier runs.
        var counts = await cluster.Http.GetStringAsync("/news/counts");
        var before = counts
            .Split(' ')
            .Select(n => int.Parse(n, CultureInfo.InvariantCulture))
            .ToList();
        var old = cluster.Nodes.Values.ToList();
        var posts = 0;
        var users = old.ToDictionary(host => host, host => Use(host, version: 1));
        try
        {
            foreach (var host in old)
            {
                await cluster.AddAsync(code: 2);
                var added = cluster.Nodes.Values.Last();
                users.Add(added, Use(added, version: 2));
                await Task.Delay(Overlap);

                // As in Kubernetes, a host gets no requests for a moment before it is stopped.
                await users[host].StopAsync();
                if (host == old[^1])
                {
                    await DrainAsync();
                }

                await Task.Delay(Overlap);
                await host.StopAsync();
                await cluster.RemoveAsync(host);
            }
        }
        finally
        {
            await Task.WhenAll(users.Values.Select(user => user.StopAsync()));
        }

        await UntilCountedAsync();
        using var letters = JsonDocument.Parse(
            await cluster.Http.GetStringAsync("/_waverless/api/v1/dead-letters?app=news")
        );
        var dead = letters.RootElement.GetProperty("deadLetters").GetArrayLength();
        Check.Demand(dead == 0, $"{dead} events became dead letters");
        return $"{old.Count} hosts replaced, {posts} requests, each message ran once, no dead letters";

        Task UntilCountedAsync() =>
            Check.UntilAsync(
                cluster.Http,
                "/news/counts",
                $"{before[0] + posts} {before[1] + posts}"
            );

        // Messages for the removed function can run only while a host with version 1 is left.
        async Task DrainAsync()
        {
            await Task.WhenAll(users.Values.Select(user => user.StopAsync()));
            await UntilCountedAsync();
            foreach (var host in users.Keys.Except(old).ToList())
            {
                users[host] = Use(host, version: 2);
            }
        }

        Load Use(ChildNode host, int version) =>
            new(async () =>
            {
                await Check.GoodAsync(await host.Http.PostAsync("/news/post", null));
                await Check.GoodAsync(await host.Http.PostAsync($"/news/post{version}", null));
                Interlocked.Add(ref posts, 2);
            });
    }
}
