using System.Buffers;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>Reads the timers of a partition in the order of their keys.</summary>
internal static class TimerScan
{
    public static async IAsyncEnumerable<KvEntry> ReadAsync(
        IStorageEngine engine,
        PartitionId partition,
        string prefix
    )
    {
        var range = KvRange.Prefix(prefix);
        while (true)
        {
            var page = await engine.ScanAsync(
                partition,
                range,
                ReadOptions.System,
                CancellationToken.None
            );
            foreach (var entry in page.Entries)
            {
                yield return entry;
            }

            if (page.Next is not { } next)
            {
                yield break;
            }

            range = range with { From = next };
        }
    }

    /// <summary>Reads a system record. The number is 0 if it does not exist.</summary>
    public static async ValueTask<(ReadOnlyMemory<byte> Value, ulong Number)> GetAsync(
        IStorageEngine engine,
        PartitionId partition,
        ReadOnlyMemory<byte> key
    )
    {
        var into = new ArrayBufferWriter<byte>();
        var read = await engine.GetAsync(
            partition,
            new KvKey(key),
            ReadOptions.System,
            into,
            default
        );
        return read.Found ? (into.WrittenMemory, read.Number) : default;
    }
}
