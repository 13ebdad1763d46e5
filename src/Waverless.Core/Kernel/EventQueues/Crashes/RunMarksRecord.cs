using System.Buffers;
using System.Text;
using Waverless.Binary;

namespace Waverless.Events;

/// <summary>An event, and its suspicion in case that the process ends now.</summary>
internal readonly record struct RunMark(
    string Function,
    EventState State,
    EventPosition Position,
    Suspicion Suspicion
);

/// <summary>The stored form of <see cref="RunMarks"/>.</summary>
/// <remarks>
/// The format is the version (1 byte), 1 if the partition was released (1 byte), and the marks. A mark is the
/// length-prefixed function and <see cref="NumbersPerMark"/> LEB128 numbers.
/// </remarks>
/// <param name="IsReleased">Whether the last owner has stopped, or has passed the partition on.</param>
/// <param name="Marks">The suspects, and the watched events that were running.</param>
internal sealed record RunMarksRecord(bool IsReleased, List<RunMark> Marks)
{
    /// <summary>Key of the record in the system area of the partition.</summary>
    public const string Key = "run-marks";

    private const byte Version = 1;
    private const int NumbersPerMark = 8;

    /// <summary>Returns null for an unknown format. The marks are only evidence, so none is needed.</summary>
    public static RunMarksRecord? Decode(ReadOnlySpan<byte> encoded)
    {
        if (encoded is not [Version, var isReleased, .. var rest])
        {
            return null;
        }

        var marks = new List<RunMark>();
        Span<ulong> numbers = stackalloc ulong[NumbersPerMark];
        while (!rest.IsEmpty)
        {
            if (!Leb128.TryReadBytes(ref rest, out var function))
            {
                return null;
            }

            foreach (ref var number in numbers)
            {
                if (!Leb128.TryRead(ref rest, out number))
                {
                    return null;
                }
            }

            marks.Add(
                new(
                    Encoding.UTF8.GetString(function),
                    (EventState)numbers[0],
                    new((long)numbers[1], (byte)numbers[2], numbers[3], (int)numbers[4]),
                    new((int)numbers[5], (int)numbers[6], numbers[7] == 1)
                )
            );
        }

        return new(isReleased == 1, marks);
    }

    public ReadOnlySpan<byte> Encode()
    {
        var to = new ArrayBufferWriter<byte>();
        to.Write<byte>([Version, (byte)(IsReleased ? 1 : 0)]);
        foreach (var (function, state, position, suspicion) in Marks)
        {
            Write(to, (ulong)Encoding.UTF8.GetByteCount(function));
            Encoding.UTF8.GetBytes(function, to);
            Write(to, (ulong)state);
            Write(to, (ulong)position.DueMs);
            Write(to, position.Priority);
            Write(to, position.Revision);
            Write(to, (ulong)position.Ordinal);
            Write(to, (ulong)suspicion.Deaths);
            Write(to, (ulong)suspicion.DeathsAlone);
            Write(to, suspicion.DiedInTurn ? 1UL : 0);
        }

        return to.WrittenSpan;
    }

    private static void Write(ArrayBufferWriter<byte> to, ulong number) =>
        to.Advance(Leb128.Write(to.GetSpan(Leb128.BytesMax), number));
}
