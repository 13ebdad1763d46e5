using System.Diagnostics;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Entities;
using Waverless.Storage.Postgres.Tables;

namespace Scorecard.Rows;

internal sealed class PostgresTableRow() : PostgresRow("postgres-table")
{
    private const int Rounds = 7;
    private const int Writers = 64;
    private const int PerWriter = 200;

    protected override async Task<Line> MeasureAsync(string database, TemporaryFolder data)
    {
        await using var node = await StartAsync(
            database,
            data,
            configure: waverless => waverless.AddEntityTable<IndexedOrder>("copied")
        );
        var tables = node.Services.GetRequiredService<IEntityTables>();
        var (lastId, errors) = (0, 0L);

        // Each write has a new key, so that the table cannot combine any writes.
        async Task WriteAsync(string app)
        {
            var store = node.Store(app);
            for (var call = 0; call < PerWriter; call++)
            {
                var id = Interlocked.Increment(ref lastId);
                var result = await store.TrySaveAsync(
                    new IndexedOrder(id, $"g{id % 100}", new('x', 100), 9.5m)
                );
                Interlocked.Add(ref errors, result.IsCommitted ? 0 : 1);
            }
        }

        async Task<double> RateAsync(string app, Func<Task> finish)
        {
            var began = Stopwatch.GetTimestamp();
            await Task.WhenAll(
                Enumerable.Range(0, Writers).Select(_ => Task.Run(() => WriteAsync(app)))
            );
            await finish();
            return Writers * PerWriter / Stopwatch.GetElapsedTime(began).TotalSeconds;
        }

        var rounds = await Comparison.RunAsync(
            Rounds,
            () => RateAsync("copied", () => tables.CatchUpAsync()),
            () => RateAsync("plain", () => Task.CompletedTask)
        );
        return Line.From(
            "PostgreSQL, new entities until they are in their table, 64 in flight",
            "/s",
            rounds,
            Bar.RatioAtLeast(0.7),
            "the same writes without a table",
            errors
        );
    }
}
