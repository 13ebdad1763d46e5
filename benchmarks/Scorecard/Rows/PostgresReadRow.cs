using System.Buffers;
using System.Diagnostics;
using Harness.Nodes;
using Waverless.Kv;

namespace Scorecard.Rows;

internal sealed class PostgresReadRow() : PostgresRow("postgres-read")
{
    private const int Rounds = 31;
    private const int RoundCalls = 10_000;
    private const int KeyCount = 10_000;
    private const int BatchKeys = 500;

    protected override async Task<Line> MeasureAsync(string database, TemporaryFolder data)
    {
        await using var node = await StartAsync(database, data);
        await using var single = await KvNode.StartAsync(data, static () => { });
        await FillAsync(node.Store(KvNode.App));
        await FillAsync(single.Store(KvNode.App));
        var errors = 0L;
        async Task<double> ReadAsync(IKvStore store)
        {
            var into = new ArrayBufferWriter<byte>(KvNode.ValueBytes);
            var began = Stopwatch.GetTimestamp();
            for (var call = 0; call < RoundCalls; call++)
            {
                into.ResetWrittenCount();
                var read = await store.GetAsync(new KvKey(KvNode.Keys[call % KeyCount]), into);
                errors += read.Found ? 0 : 1;
            }

            return Stopwatch.GetElapsedTime(began).TotalMicroseconds / RoundCalls;
        }

        Task<double> SharedAsync() => ReadAsync(node.Store(KvNode.App));
        Task<double> SingleAsync() => ReadAsync(single.Store(KvNode.App));
        var rounds = await Comparison.RunAsync(Rounds, SharedAsync, SingleAsync);
        return Line.From(
            "PostgreSQL, get of a key",
            "us",
            rounds,
            Bar.RatioAtMost(1.1),
            "a node with its data on its own disk",
            errors
        );
    }

    private static async Task FillAsync(IKvStore store)
    {
        foreach (var keys in KvNode.Keys.Take(KeyCount).Chunk(BatchKeys))
        {
            var batch = new KvBatch();
            foreach (var key in keys)
            {
                batch.Set(key, KvNode.Value.Span);
            }

            var result = await store.CommitAsync(batch);
            if (!result.IsCommitted)
            {
                throw new InvalidOperationException(result.ToString());
            }
        }
    }
}
