using System.Buffers;
using Waverless.Kv;

namespace Waverless.Storage.Relocation;

/// <summary>
/// Reads through a snapshot, which alone can skip the hidden records of a repartitioning and read objects.
/// </summary>
internal static class MovingReads
{
    public static async ValueTask<KvRead> GetAsync(
        ValueTask<IReadSnapshot> opening,
        KvKey key,
        KeyArea area,
        IBufferWriter<byte> into
    )
    {
        using var snapshot = await opening;
        return await snapshot.GetAsync(key, area, into, CancellationToken.None);
    }

    public static async ValueTask<KvPage> ScanAsync(
        ValueTask<IReadSnapshot> opening,
        KvRange range,
        KeyArea area
    )
    {
        using var snapshot = await opening;
        return await snapshot.ScanAsync(range, area, CancellationToken.None);
    }
}
