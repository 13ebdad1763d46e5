using System.Buffers.Binary;
using Waverless.Binary;

namespace Waverless.Scheduling.Characters;

/// <summary>
/// Reads and writes the function statistics that nodes exchange. A report contains histograms of the
/// samples since the previous report. A lost report only reduces the number of samples, so receivers
/// keep no state per sender.
/// </summary>
/// <remarks>
/// A report has one entry per histogram. An entry starts with the function's hash (8 bytes), the
/// app's hash (8 bytes) and the <see cref="Measure"/> (1 byte). An entry for
/// <see cref="Measure.Edge"/> then has the hashes of the triggered function and of its app (8 bytes
/// each). The number of buckets (1 byte) and the buckets follow. Each bucket consists of its distance
/// from the previous bucket (1 byte) and its count (LEB128). If a report has no room for all
/// functions, the next report starts with the first function that was left out.
/// </remarks>
internal sealed class FunctionStatisticsCodec
{
    private ulong _rotation;

    /// <summary>Writes as many statistics as fit. Returns the number of bytes written.</summary>
    public int Write(FunctionStatisticsTable table, Span<byte> room)
    {
        var writer = new ByteWriter(room);
        var profiles = table
            .Profiles.Where(HasUnsent)
            .OrderBy(profile => profile.Hash - _rotation)
            .ToList();
        foreach (var profile in profiles)
        {
            var before = writer.Position;
            if (!TryWrite(ref writer, profile))
            {
                if (before == 0 && writer.Position == 0)
                {
                    // The statistics of this function do not fit even into an empty report. Skip the
                    // function, so that it does not block the reports of the other functions.
                    continue;
                }

                // The next report starts with this function.
                _rotation = profile.Hash;
                return writer.Position;
            }
        }

        return writer.Position;
    }

    /// <summary>
    /// Reads statistics into a table. Returns false if the bytes are invalid. If the table is null,
    /// the bytes are only checked.
    /// </summary>
    public static bool TryRead(ReadOnlySpan<byte> from, FunctionStatisticsTable? into)
    {
        while (!from.IsEmpty)
        {
            if (
                !TryReadHash(ref from, out var hash)
                || !TryReadHash(ref from, out var app)
                || !TryReadByte(ref from, out var measure)
                || measure > (byte)Measure.Edge
            )
            {
                return false;
            }

            var profile = into?.Of(hash, app);
            if (profile is not null)
            {
                into!.MarkSeen(profile);
            }

            Histogram? histogram;
            if (measure == (byte)Measure.Edge)
            {
                if (
                    !TryReadHash(ref from, out var target)
                    || !TryReadHash(ref from, out var targetApp)
                )
                {
                    return false;
                }

                histogram = profile?.GetOrAddEdge(target, targetApp)?.Delay.All;
            }
            else
            {
                histogram = profile?[(Measure)measure].All;
            }

            if (!TryReadCounts(ref from, histogram))
            {
                return false;
            }
        }

        return true;
    }

    private static bool HasUnsent(FunctionProfile profile)
    {
        for (var i = 0; i < FunctionProfile.MeasureCount; i++)
        {
            if (profile[(Measure)i].Tally is { HasUnsent: true })
            {
                return true;
            }
        }

        foreach (var edge in profile.Edges)
        {
            if (edge.Delay.Tally is { HasUnsent: true })
            {
                return true;
            }
        }

        return false;
    }

    private static bool TryWrite(ref ByteWriter writer, FunctionProfile profile)
    {
        for (var i = 0; i < FunctionProfile.MeasureCount; i++)
        {
            if (!TryWrite(ref writer, profile, (Measure)i, null, profile[(Measure)i].Tally))
            {
                return false;
            }
        }

        foreach (var edge in profile.Edges)
        {
            if (!TryWrite(ref writer, profile, Measure.Edge, edge, edge.Delay.Tally))
            {
                return false;
            }
        }

        return true;
    }

    private static bool TryWrite(
        ref ByteWriter writer,
        FunctionProfile profile,
        Measure measure,
        Edge? edge,
        Tally? tally
    )
    {
        if (tally is not { HasUnsent: true })
        {
            return true;
        }

        var start = writer.Position;
        var fits =
            writer.TryWriteHash(profile.Hash)
            && writer.TryWriteHash(profile.App)
            && writer.TryWriteByte((byte)measure)
            && (edge is null || (writer.TryWriteHash(edge.Target) && writer.TryWriteHash(edge.App)))
            && tally.TryWriteUnsent(ref writer);
        writer.Position = fits ? writer.Position : start;
        return fits;
    }

    private static bool TryReadCounts(ref ReadOnlySpan<byte> from, Histogram? into)
    {
        if (!TryReadByte(ref from, out var count))
        {
            return false;
        }

        var bucket = 0;
        for (var i = 0; i < count; i++)
        {
            if (
                !TryReadByte(ref from, out var distance)
                || !Leb128.TryRead(ref from, out var values)
                || (bucket += distance) >= LogBuckets.Count
            )
            {
                return false;
            }

            into?.Add(bucket, Math.Min(values, StatisticsLimits.CountMax));
        }

        return true;
    }

    private static bool TryReadByte(ref ReadOnlySpan<byte> from, out byte value)
    {
        value = from.IsEmpty ? (byte)0 : from[0];
        if (from.IsEmpty)
        {
            return false;
        }

        from = from[1..];
        return true;
    }

    private static bool TryReadHash(ref ReadOnlySpan<byte> from, out ulong value)
    {
        if (!BinaryPrimitives.TryReadUInt64LittleEndian(from, out value))
        {
            return false;
        }

        from = from[sizeof(ulong)..];
        return true;
    }
}
