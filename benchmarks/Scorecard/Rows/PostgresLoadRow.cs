using System.Diagnostics;
using Harness.Nodes;
using Npgsql;
using Waverless.Kv;

namespace Scorecard.Rows;

/// <summary>A new node loads a partition of 1 GB.</summary>
internal sealed class PostgresLoadRow() : PostgresRow("postgres-load")
{
    private const int Rounds = 3;
    private const int Values = 10_000;
    private const int ValueBytes = 100_000;
    private const int PerBatch = 100;
    private const string App = "big";

    public override bool IsLong => true;

    protected override async Task<Line> MeasureAsync(string database, TemporaryFolder data)
    {
        await FillAsync(database, data);
        var errors = 0L;
        var number = 0;
        var rounds = await Comparison.ColdAsync(
            Rounds,
            async () =>
            {
                var began = Stopwatch.GetTimestamp();
                await using var node = await StartAsync(database, data, $"load{number++}");
                var read = await node.Store(App).GetAsync(KeyOf(Values - 1));
                errors += read?.Value.Length == ValueBytes ? 0 : 1;
                return Stopwatch.GetElapsedTime(began).TotalSeconds;
            },
            () => ReadAsync(database)
        );
        return Line.From(
            "PostgreSQL, start with a partition of 1 GB",
            "s",
            rounds,
            Bar.RatioAtMost(1.5),
            "reading the same records by Npgsql",
            errors
        );
    }

    private static KvKey KeyOf(int number) => $"key_{number:D8}";

    private static async Task FillAsync(string database, TemporaryFolder data)
    {
        await using var node = await StartAsync(database, data);
        var store = node.Store(App);
        var random = new Random(1);
        var value = new byte[ValueBytes];
        for (var first = 0; first < Values; first += PerBatch)
        {
            var batch = new KvBatch();
            for (var number = first; number < first + PerBatch; number++)
            {
                random.NextBytes(value);
                batch.Set(KeyOf(number), value);
            }

            var result = await store.CommitAsync(batch);
            if (!result.IsCommitted)
            {
                throw new InvalidOperationException(result.ToString());
            }
        }
    }

    private static async Task<double> ReadAsync(string database)
    {
        var began = Stopwatch.GetTimestamp();
        await using var connection = new NpgsqlConnection(database);
        await connection.OpenAsync();
        await using var copy = await connection.BeginRawBinaryCopyAsync(
            "COPY (SELECT key, value FROM wv_record) TO STDOUT (FORMAT BINARY)"
        );
        var buffer = new byte[1024 * 1024];
        while (await copy.ReadAsync(buffer, CancellationToken.None) > 0) { }
        return Stopwatch.GetElapsedTime(began).TotalSeconds;
    }
}
