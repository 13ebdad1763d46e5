using Microsoft.Extensions.DependencyInjection;
using Waverless.Cluster;
using Waverless.Kv;
using Waverless.Kv.Logs;

namespace Waverless.Storage.Postgres.Updates;

/// <summary>Followers, and the copies that a stopped host leaves, replace the load of a partition.</summary>
public sealed class LocalCopyTests : IDisposable
{
    private const int Values = 200;

    private readonly string _folder = Directory
        .CreateTempSubdirectory("waverless-copies-")
        .FullName;
    private string _database = SharedServer.NewSchema();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private string Kept => Path.Combine(_folder, "kept-copies");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [FullRunFact]
    public async Task A_restarted_host_reads_only_the_commits_that_its_copy_lacks()
    {
        await FillAndStopAsync();
        await using (var other = await PostgresHost.StartAsync(_database))
        {
            await other.Store("shop").SetTextAsync("note", "later", ct: Ct);
        }

        await HideCheckpointAsync();
        for (var start = 0; start < 2; start++)
        {
            await using var host = await StartAsync();
            await AssertValuesAsync(host, seed: 1);
            Assert.Equal(
                start == 0 ? "later" : "again",
                await host.Store("shop").GetTextAsync("note", ct: Ct)
            );
            await host.Store("shop").SetTextAsync("note", "again", ct: Ct);
        }
    }

    [DeepRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_outdated_copy_or_that_of_another_cluster_is_not_used(bool isOtherCluster)
    {
        await FillAndStopAsync();
        _database = isOtherCluster ? SharedServer.NewSchema() : _database;
        await using (var other = await PostgresHost.StartAsync(_database))
        {
            await FillAsync(other, seed: 2);
        }

        await using var host = await StartAsync();
        await AssertValuesAsync(host, seed: 2);
    }

    [DeepRunTheory, ExpectsLog(LogId.CopiesNotKept)]
    [InlineData("*.sst")]
    [InlineData("MANIFEST-*")]
    public async Task A_damaged_copy_is_replaced(string files)
    {
        await FillAndStopAsync();
        var file = new DirectoryInfo(Kept).GetFiles(files).MaxBy(one => one.Length)!;
        using (var stream = file.OpenWrite())
        {
            stream.Position = file.Length / 2;
            stream.Write(new byte[16]);
        }

        await using var host = await StartAsync();
        await AssertValuesAsync(host, seed: 1);
        Assert.Contains(
            host.Log,
            line => line.Contains("cannot be used", StringComparison.Ordinal)
        );
    }

    [FullRunFact]
    public async Task A_follower_has_all_commits_and_no_erased_value_when_the_owner_stops()
    {
        await using var one = await StartWithFollowersAsync();
        await using var two = await StartWithFollowersAsync();
        await Eventually.HoldsAsync(() =>
            one.Node.Cluster!.Apps!.Roster!.Candidates.Count() == 2
            && one.Shards is > 100 and < 157
            && one.Serves("shop") != two.Serves("shop")
        );
        await FillAsync(one, seed: 1);
        var (owner, follower) = one.Serves("shop") ? (one, two) : (two, one);

        // The size of recent writes is only a rough estimate.
        while (!owner.Node.Cluster!.Leases!.Preloading.Offers.HasLargeShards)
        {
            await owner.Store("shop").SetAsync("filler", ValueOf(0, 0), ct: Ct);
            await Task.Delay(50, Ct);
        }

        await Eventually.HoldsAsync(() =>
            follower.Node.Cluster!.Leases!.Preloading.Describe().Prepared.Count == 1
        );

        await owner.Store("shop").SetTextAsync("note", "planted", ct: Ct);
        await FillAsync(owner, seed: 2);
        await owner.Store("shop").EraseAsync("note", Ct);
        Assert.Equal(
            0,
            await SqlDatabase.CountAsync(_database, "wv_log WHERE position('planted' IN batch) > 0")
        );

        // The follower loads the partition again if a busy machine has delayed it beyond the erasure.
        await SqlDatabase.WaitAsync(
            _database,
            """
            SELECT split_part(convert_from(value, 'UTF8'), ' ', 1)::bigint >= flushed
            FROM wv_record, wv_partition p
            WHERE app = 'shop' AND key LIKE ('follower/' || p.id || '/%')::bytea
            """
        );
        await owner.DisposeAsync();
        await AssertValuesAsync(follower, seed: 2);
        Assert.Null(await follower.Store("shop").GetTextAsync("note", ct: Ct));
        await Eventually.HoldsAsync(() =>
            ((ILoggedEngine)follower.Services.GetRequiredService<IStorageEngine>()).Replicas!.Ids
                is []
        );
        Assert.Equal(
            0,
            await SqlDatabase.CountAsync(_database, "wv_record WHERE key LIKE 'follower/%'")
        );
    }

    private static byte[] ValueOf(int seed, int number)
    {
        var value = new byte[100_000];
        new Random((seed * Values) + number).NextBytes(value);
        return value;
    }

    private static async Task FillAsync(PostgresHost host, int seed)
    {
        for (var number = 0; number < Values; number++)
        {
            var result = await host.Store("shop")
                .SetAsync($"v{number}", ValueOf(seed, number), ct: Ct);
            Assert.True(result.IsCommitted, result.Reason);
        }

        // Ends with a checkpoint, so that none is running later.
        await host.Store("shop").SetTextAsync("end", "", ct: Ct);
        await host.Store("shop").EraseAsync("end", Ct);
    }

    private static async Task AssertValuesAsync(PostgresHost host, int seed)
    {
        for (var number = 0; number < Values; number++)
        {
            var read = await host.Store("shop").GetAsync($"v{number}", ct: Ct);
            Assert.True(
                ValueOf(seed, number).AsSpan().SequenceEqual(read!.Value.Value.Span),
                $"v{number}"
            );
        }
    }

    private async Task FillAndStopAsync()
    {
        await using var host = await StartAsync();
        await FillAsync(host, seed: 1);
    }

    /// <summary>Deletes the large values from the database, so that only a copy can have them.</summary>
    private Task<object?> HideCheckpointAsync() =>
        SqlDatabase.RunAsync(_database, "DELETE FROM wv_record WHERE length(value) >= 100000");

    private Task<PostgresHost> StartAsync() =>
        PostgresHost.StartAsync(_database, w => w.Configure(o => o.DataFolder = _folder));

    private Task<PostgresHost> StartWithFollowersAsync() =>
        PostgresHost.StartAsync(w => w.UsePostgres(_database, o => o.UseFollowers = true));
}
