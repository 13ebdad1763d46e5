using System.Buffers.Binary;
using Waverless.Apps;

namespace Waverless.Timers;

/// <summary>The occurrences of a timer that are due.</summary>
/// <param name="Last">The latest occurrences, in order.</param>
/// <param name="Missed">
/// The number of earlier occurrences, up to <see cref="TimerLimits.MissedCountMax"/>.
/// </param>
internal readonly record struct DueOccurrences(IReadOnlyList<long> Last, int Missed)
{
    public static DueOccurrences None { get; } = new([], 0);

    /// <summary>Returns how many of its due occurrences a timer fires for.</summary>
    public static int KeptMax(FunctionTimer when) =>
        when.Misfire == MisfirePolicy.All ? TimerLimits.CatchUpMax : 1;

    /// <summary>Adds an occurrence, and omits those that the timer's misfire policy does not keep.</summary>
    public DueOccurrences With(TimerFiring firing, FunctionTimer when)
    {
        var kept = KeptMax(when);
        var omitted = Math.Max(0, Last.Count + 1 - kept);
        return new(
            [.. Last.Append(firing.Scheduled.ToUnixTimeMilliseconds()).Order().Skip(omitted)],
            Math.Min(TimerLimits.MissedCountMax, Missed + firing.Missed + omitted)
        );
    }

    /// <summary>Returns <see cref="Missed"/> in one byte, followed by 8 bytes for each time.</summary>
    public byte[] Encode()
    {
        var encoded = new byte[1 + (Last.Count * sizeof(long))];
        encoded[0] = (byte)Missed;
        for (var i = 0; i < Last.Count; i++)
        {
            BinaryPrimitives.WriteInt64LittleEndian(
                encoded.AsSpan(1 + (i * sizeof(long))),
                Last[i]
            );
        }

        return encoded;
    }

    /// <summary>Returns null if the bytes are invalid.</summary>
    public static DueOccurrences? Decode(ReadOnlySpan<byte> encoded) =>
        encoded.Length > 1 && encoded.Length % sizeof(long) == 1
            ? new(
                [
                    .. encoded[1..]
                        .ToArray()
                        .Chunk(sizeof(long))
                        .Select(time => BinaryPrimitives.ReadInt64LittleEndian(time)),
                ],
                encoded[0]
            )
            : null;
}
