using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Time.Testing;
using Waverless.EntityFrameworkCore.Support;
using Waverless.Hosting.Cluster;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Storage;

namespace Waverless.EntityFrameworkCore.Storage;

public sealed class TableSizeTests(Databases databases)
{
    private const int ValueBytes = 250_000;

    [Fact]
    public async Task The_tables_shrink_after_small_commits_have_deleted_large_values()
    {
        var time = new FakeTimeProvider();
        await using var rig = await LogRig.CreateAsync(databases, "sqlite");
        await using var engine = new MemoryStorageEngine(
            new StorageLimits { ChangeLogCommitsMax = 8 }
        );
        ((ILoggedEngine)engine).UseLog(new LogSource { Log = await rig.OwnAsync(1) });
        await engine.OpenAsync(new NoListener(), time, Shop.Ct);
        string[] keys = [.. Enumerable.Range(0, 60).Select(number => $"key{number}")];
        foreach (KvKey key in keys)
        {
            await CommitAsync(commit => commit.Put(key.Span, new byte[ValueBytes]));
        }

        Assert.True(await SizeAsync() > keys.Length * ValueBytes);
        foreach (KvKey key in keys.Concat(keys))
        {
            await CommitAsync(commit => commit.Put(key.Span, [1]));
        }

        time.Advance(TimeSpan.FromMinutes(1));

        await Eventually.ReadAsync(SizeAsync, bytes => bytes < 10 * ValueBytes);

        async Task CommitAsync(Action<Commit> fill)
        {
            var commit = new Commit();
            fill(commit);
            Assert.True((await engine.CommitAsync(LogRig.Partition, commit, Shop.Ct)).IsCommitted);
        }

        async Task<int> SizeAsync()
        {
            await using var db = rig.Source.Open();
            return await db
                .Database.SqlQuery<int>(
                    $"""
                    SELECT sum(length(Data)) AS Value
                    FROM (SELECT Data FROM WaverlessLog UNION ALL SELECT Data FROM WaverlessCheckpoint)
                    """
                )
                .SingleAsync(Shop.Ct);
        }
    }
}
