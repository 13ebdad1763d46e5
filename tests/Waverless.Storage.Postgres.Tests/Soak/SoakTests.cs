using System.Diagnostics.Metrics;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Waverless.Hosting;
using Waverless.Hosting.Logs;
using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Logs;

namespace Waverless.Storage.Postgres.Soak;

/// <summary>
/// Runs keys, deletions, messages, timers, workflows and SQL on two hosts for WAVERLESS_SOAK_SECONDS,
/// by default 120. Sizes are compared between rounds of equal work, so the machine's speed does not
/// matter. The test runs alone, because it measures the memory of the process.
/// </summary>
[CollectionDefinition(nameof(SoakTests), DisableParallelization = true)]
[Collection(nameof(SoakTests))]
public sealed class SoakTests
{
    private const long MiB = 1024 * 1024;

    /// <summary>Rounds in which the caches, the change logs and the history fill up.</summary>
    private const int WarmUpRounds = 4;

    private const int MeasuredRoundsMin = 12;

    /// <summary>Counts the records outside the windows of recent commits, commands and messages.</summary>
    private static readonly string LiveRecords =
        "SELECT count(*) FROM wv_record WHERE partition > 0 AND get_byte(key, 0) NOT IN "
        + $"({KeySpace.Accepted:D}, {KeySpace.Commands:D}, {KeySpace.ChangeLog:D})";

    /// <summary>Time after which a round counts as hung. A round takes a few seconds.</summary>
    private static readonly TimeSpan RoundTimeout = TimeSpan.FromMinutes(5);

    private readonly List<Dictionary<Size, long>> _rounds = [];

    private static TimeSpan Duration =>
        TimeSpan.FromSeconds(
            int.Parse(
                Environment.GetEnvironmentVariable("WAVERLESS_SOAK_SECONDS") ?? "120",
                CultureInfo.InvariantCulture
            )
        );

    // These entries occur if a busy machine delays a node for longer than its lease.
    [DeepRunFact]
    [Alone]
    [ExpectsLog(
        LogId.DatabaseUnreachable,
        LogId.RemovingNode,
        LogId.RemovedByOthers,
        LogId.PartitionLost,
        LogId.CommitUnresolved,
        LogId.CatalogUnreachable,
        LogId.BookkeepingRefused,
        LogId.EventReadFailed,
        LogId.SweepFailed,
        LogId.ExpiryRefused,
        LogId.FiringRefused,
        LogId.SuspicionRefuted,
        LogId.ConnectionLost,
        LogId.ConnectionRefused,
        LogId.NodeUnreachable,
        LogId.EventRunFailed,
        LogId.CheckpointFailed,
        LogId.PartitionLoadFailed
    )]
    public async Task Resources_level_off_and_a_fresh_node_loads_the_same_data()
    {
        Assert.SkipWhen(
            PostgresServer.MissingReason is not null,
            PostgresServer.MissingReason ?? ""
        );
        using var server = PostgresServer.Start("fsync=off", "max_wal_size=256MB");
        var database = server.ConnectionString;
        await SqlDatabase.RunAsync(database, SoakLoad.Tables);
        var round = 0;
        await using (var first = await PostgresHost.StartAsync(database, Configure))
        await using (var second = await PostgresHost.StartAsync(database, Configure))
        {
            PostgresHost[] hosts = [first, second];
            var start = TimeProvider.System.GetTimestamp();
            while (
                _rounds.Count < MeasuredRoundsMin
                || TimeProvider.System.GetElapsedTime(start) < Duration
            )
            {
                using var hung = new CancellationTokenSource(RoundTimeout);
                await SoakLoad.RunAsync(hosts, ++round, hung.Token);
                await SoakLoad.RetryAsync(() => AreLogsShortAsync(hosts, database), hung.Token);
                var sizes = await MeasureAsync(hosts, database);
                var line = string.Join(", ", sizes.Select(size => $"{size.Key.Name} {size.Value}"));
                TestContext.Current.TestOutputHelper!.WriteLine($"round {round}: {line}");
                if (round > WarmUpRounds)
                {
                    _rounds.Add(sizes);
                }
            }
        }

        Assert.All(_rounds[0].Keys, AssertLevel);
        Assert.Equal(
            (long)round * SoakLoad.Items,
            await CountAsync(database, "SELECT sum(count) FROM bookings")
        );
        await using var fresh = await PostgresHost.StartAsync(database, Configure);
        List<string> loaded = [];
        using var late = new CancellationTokenSource(RoundTimeout);
        await SoakLoad.RetryAsync(
            async () => (loaded = await SoakLoad.ReadAsync(fresh)) is not null,
            late.Token
        );
        Assert.Equal(SoakLoad.Expected(round), loaded);

        // Another round counts wrongly if the fresh node runs a completed event again.
        await SoakLoad.RunAsync([fresh], round + 1, late.Token);
    }

    /// <summary>Lowers all retentions and caches, so that they are reached within a few rounds.</summary>
    private static void Configure(IWaverlessBuilder waverless)
    {
        SoakLoad.AddFunctions(waverless);

        // Allows a job retention below the minimum of one minute.
        waverless.Services.RemoveAll<IValidateOptions<WaverlessOptions>>();
        waverless.Configure(options =>
        {
            options.IdempotencyRetention = options.JobRetention = TimeSpan.FromSeconds(1);
            options.HistoryBytesMax = MiB;
        });
        waverless.Services.AddSingleton<IStorageEngine>(services => new RocksDbStorageEngine(
            new RocksDbStorageOptions
            {
                Folder = services.GetRequiredService<NodeFolders>().Store,
                Limits = new StorageLimits { ChangeLogCommitsMax = 512 },
                BlockCacheBytes = 4 * MiB,
                WriteBufferBytes = 4 * MiB,
                Meters = services.GetRequiredService<IMeterFactory>(),
                Logger = services
                    .GetRequiredService<NodeLoggers>()
                    .CreateLogger("Waverless.Storage"),
            }
        ));
    }

    /// <summary>Returns whether no checkpoint is due. Fails the test if checkpoints keep failing.</summary>
    private static async Task<bool> AreLogsShortAsync(PostgresHost[] hosts, string database)
    {
        Assert.DoesNotContain(
            hosts.SelectMany(host => host.Node.Health.Failing),
            work => work.Kind == PartitionCheckpoint.Work
        );
        var longLogs = $"""
            SELECT count(*) FROM (
                SELECT FROM wv_log GROUP BY partition
                HAVING count(*) > 10000 OR sum(length(batch)) > {PartitionCheckpoint.LogBytesMax}
            ) AS long
            """;
        return await CountAsync(database, longLogs) == 0;
    }

    private static async Task<Dictionary<Size, long>> MeasureAsync(
        PostgresHost[] hosts,
        string database
    )
    {
        // Autovacuum runs only once a minute.
        await SqlDatabase.RunAsync(database, "VACUUM");
        return new()
        {
            [new("records of keys and events", 4 * SoakLoad.Items, Factor: 1)] = await CountAsync(
                database,
                LiveRecords
            ),
            [new("records", 10 * SoakLoad.Items)] = await SqlDatabase.CountAsync(
                database,
                "wv_record"
            ),
            [new("table bytes", 8 * MiB)] = await CountAsync(
                database,
                "SELECT sum(pg_total_relation_size(relid))::bigint FROM pg_stat_user_tables"
            ),
            [new("folder bytes", 32 * MiB)] = hosts.Sum(FolderBytes),
            [new("managed bytes", 4 * MiB)] = GC.GetTotalMemory(forceFullCollection: true),
            [new("working set", 64 * MiB)] = Environment.WorkingSet,

            // A pool of functions can reach its limit of 32 connections in any round.
            [new("connections", 32)] = await CountAsync(
                database,
                "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend'"
            ),
        };
    }

    private static async Task<long> CountAsync(string database, string sql) =>
        (long)(await SqlDatabase.RunAsync(database, sql))!;

    private static long FolderBytes(PostgresHost host) =>
        Directory
            .EnumerateFiles(
                host.Services.GetRequiredService<NodeFolders>().Root,
                "*",
                SearchOption.AllDirectories
            )
            .Select(path => new FileInfo(path))
            .Sum(file => file.Exists ? file.Length : 0);

    /// <summary>
    /// Compares the smallest value of the last third with the largest value of the first third. Sizes that
    /// rise and fall, for example between compactions, pass. Sizes that keep growing fail.
    /// </summary>
    private void AssertLevel(Size size)
    {
        var third = _rounds.Count / 3;
        var early = _rounds.Take(third).Max(sizes => sizes[size]);
        var late = _rounds.TakeLast(third).Min(sizes => sizes[size]);
        Assert.True(
            late <= (early * size.Factor) + size.Tolerance,
            $"The {size.Name} grew from at most {early} to at least {late} in {_rounds.Count} rounds."
        );
    }

    /// <param name="Name">Name of the measured size.</param>
    /// <param name="Tolerance">Growth that is allowed in addition to the factor.</param>
    /// <param name="Factor">Factor by which the size may grow.</param>
    private sealed record Size(string Name, long Tolerance, double Factor = 1.2);
}
