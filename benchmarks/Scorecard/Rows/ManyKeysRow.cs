using System.Buffers;
using System.Diagnostics;
using System.Text;
using Harness.Nodes;
using Harness.Storage;
using Waverless.Kv;

namespace Scorecard.Rows;

/// <summary>
/// Random reads in five million small values. The filters and indexes of the tables are larger than
/// the data that is read, and must stay in the block cache.
/// </summary>
internal sealed class ManyKeysRow : IRow
{
    private const int KeyCount = 5_000_000;
    private const int Rounds = 21;
    private const int RoundCalls = 2_000;
    private const int BatchKeys = 1_000;
    private const ulong CacheBytes = 1 << 30;

    // Coprime to the number of keys, so that each step leads to a different and distant key.
    private const int Step = 1_618_033;

    private static readonly byte[] Value = "12345678"u8.ToArray();

    public string Name => "many-keys";

    public bool IsLong => true;

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await FillAsync(data);
        await using var node = await KvNode.StartAsync(data, () => { });
        using var bare = new BareRocks(data.At("bare"), cacheBytes: CacheBytes);
        var store = node.Store(KvNode.App);
        var into = new ArrayBufferWriter<byte>(Value.Length);
        var buffer = new byte[Value.Length];
        var errors = 0L;
        var (ours, theirs) = (0L, 0L);
        var rounds = await Comparison.ColdAsync(
            Rounds,
            async () =>
            {
                var began = Stopwatch.GetTimestamp();
                for (var call = 0; call < RoundCalls; call++)
                {
                    into.ResetWrittenCount();
                    var read = await store.GetAsync(new KvKey(KeyOf(ours++ * Step)), into);
                    errors += read.Found && into.WrittenSpan.SequenceEqual(Value) ? 0 : 1;
                }

                return Stopwatch.GetElapsedTime(began).TotalMicroseconds / RoundCalls;
            },
            () =>
            {
                var began = Stopwatch.GetTimestamp();
                for (var call = 0; call < RoundCalls; call++)
                {
                    var length = bare.Get(KeyOf(theirs++ * Step), buffer);
                    errors +=
                        length == buffer.Length && buffer.AsSpan().SequenceEqual(Value) ? 0 : 1;
                }

                var micros = Stopwatch.GetElapsedTime(began).TotalMicroseconds / RoundCalls;
                return Task.FromResult(micros);
            }
        );
        return
        [
            Line.From(
                "KV get among 5 million keys",
                "us",
                rounds,
                Bar.RatioAtMost(2),
                "bare RocksDB whose cache holds all of them",
                errors
            ),
        ];
    }

    private static byte[] KeyOf(long index) =>
        Encoding.UTF8.GetBytes($"value_{index % KeyCount:D8}");

    private static async Task FillAsync(TemporaryFolder data)
    {
        using var bare = new BareRocks(data.At("bare"));
        await using var node = await KvNode.StartAsync(data, () => { });
        var store = node.Store(KvNode.App);
        var batch = new KvBatch();
        for (var first = 0; first < KeyCount; first += BatchKeys)
        {
            batch.Clear();
            for (var index = first; index < first + BatchKeys; index++)
            {
                var key = KeyOf(index);
                batch.Set(new KvKey(key), Value);
                bare.Batch.Add(key, Value);
            }

            bare.Batch.Commit();
            var result = await store.CommitAsync(batch);
            if (!result.IsCommitted)
            {
                throw new InvalidOperationException(result.ToString());
            }
        }
    }
}
