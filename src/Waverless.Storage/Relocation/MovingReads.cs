using System.Buffers;
using Waverless.Kv;

namespace Waverless.Storage.Relocation;

/// <summary>Reads a partition that is being repartitioned. Only a snapshot can skip hidden records.</summary>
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
