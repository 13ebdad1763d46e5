using System.Buffers.Binary;
using Waverless.Binary;
using Waverless.Scheduling.Characters;
using Waverless.Scheduling.Loads;

namespace Waverless.Cluster.Loads;

/// <summary>
/// Encodes and decodes load reports. Function statistics follow in the same message.
/// </summary>
/// <remarks>
/// A report starts with the version (1 byte) and the flags (1 byte, 1 = draining). Three LEB128
/// numbers follow: slots, active invocations and queued invocations. Next come the backlog in ms (4
/// bytes, IEEE 754), and CPU and memory usage (1 byte each, in units of 1/255). The report ends
/// with the number of warm apps (1 byte) and one entry per app. An entry contains the upper half of
/// the app's hash (4 bytes) and its instance count (1 byte).
/// </remarks>
internal static class LoadCodec
{
    private const byte Version = 1;
    private const byte Draining = 1;
    private const int CountMax = 1_000_000;

    /// <summary>Encodes a load report into a buffer.</summary>
    /// <returns>
    /// The number of bytes written. 0 if the report does not fit into the buffer. The limits of a
    /// report ensure that it fits into <c>LoadReport.BytesMax</c> bytes.
    /// </returns>
    public static int Write(NodeLoad load, Span<byte> room)
    {
        var writer = new ByteWriter(room);
        var fits =
            writer.TryWriteByte(Version)
            && writer.TryWriteByte(load.IsDraining ? Draining : (byte)0)
            && writer.TryWriteNumber((ulong)load.Slots)
            && writer.TryWriteNumber((ulong)load.Active)
            && writer.TryWriteNumber((ulong)load.Queued)
            && writer.TryWriteSingle(load.BacklogMs)
            && writer.TryWriteByte(EncodeFraction(load.Usage.Cpu))
            && writer.TryWriteByte(EncodeFraction(load.Usage.Memory))
            && TryWriteWarmApps(ref writer, load.Warm);
        return fits ? writer.Position : 0;
    }

    /// <summary>
    /// Reads a load report and advances <paramref name="from"/> past the report. Returns false if the
    /// bytes are invalid.
    /// </summary>
    public static bool TryRead(ref ReadOnlySpan<byte> from, out NodeLoad load)
    {
        load = new NodeLoad();
        if (from.Length < 2 || from[0] != Version)
        {
            return false;
        }

        var flags = from[1];
        from = from[2..];
        if (
            !TryCount(ref from, out var slots)
            || !TryCount(ref from, out var active)
            || !TryCount(ref from, out var queued)
            || from.Length < sizeof(float) + 2
        )
        {
            return false;
        }

        var backlog = BinaryPrimitives.ReadSingleLittleEndian(from);
        var usage = new NodeUsage(from[sizeof(float)] / 255f, from[sizeof(float) + 1] / 255f);
        from = from[(sizeof(float) + 2)..];
        if (!float.IsFinite(backlog) || backlog < 0 || slots == 0)
        {
            return false;
        }

        if (!TryWriteWarmApps(ref from, out var warm))
        {
            return false;
        }

        load = new NodeLoad
        {
            Slots = slots,
            Active = active,
            Queued = queued,
            BacklogMs = backlog,
            Usage = usage,
            IsDraining = (flags & Draining) != 0,
            Warm = warm,
        };
        return true;
    }

    private static byte EncodeFraction(float share) => (byte)(Math.Clamp(share, 0, 1) * 255);

    private static bool TryWriteWarmApps(ref ByteWriter writer, WarmApps warm)
    {
        var apps = warm.Top(LoadLimits.WarmAppsMax);
        if (!writer.TryWriteByte((byte)apps.Length))
        {
            return false;
        }

        foreach (var (hash, instances) in apps)
        {
            for (var shift = 32; shift < 64; shift += 8)
            {
                if (!writer.TryWriteByte((byte)(hash >> shift)))
                {
                    return false;
                }
            }

            if (!writer.TryWriteByte((byte)Math.Min(instances, byte.MaxValue)))
            {
                return false;
            }
        }

        return true;
    }

    private static bool TryWriteWarmApps(ref ReadOnlySpan<byte> from, out WarmApps warm)
    {
        const int Bytes = sizeof(uint) + 1;
        warm = WarmApps.None;
        if (from.IsEmpty || from.Length - 1 < from[0] * Bytes)
        {
            return false;
        }

        var apps = new (ulong Hash, int Instances)[from[0]];
        from = from[1..];
        for (var i = 0; i < apps.Length; i++)
        {
            var upper = BinaryPrimitives.ReadUInt32LittleEndian(from);
            apps[i] = ((ulong)upper << 32, from[sizeof(uint)]);
            from = from[Bytes..];
        }

        warm = WarmApps.OfHashes(apps);
        return true;
    }

    private static bool TryCount(ref ReadOnlySpan<byte> from, out int count)
    {
        var read = Leb128.TryRead(ref from, out var value);
        count = (int)Math.Min(value, CountMax);
        return read;
    }
}
