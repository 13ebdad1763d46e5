using System.Buffers.Binary;
using System.Text;
using Waverless.Events;
using Waverless.Runtime;
using Waverless.Tenancy;

namespace Waverless.Timers;

/// <summary>The occurrence of a timer for which a function runs.</summary>
/// <param name="Name">
/// The name of the timer. For a timer that the manifest declares, this is the name of the function.
/// </param>
/// <param name="Scheduled">
/// The scheduled time, which can be earlier than the time at which the timer fired.
/// </param>
/// <param name="Missed">
/// The number of earlier occurrences that the misfire policy omitted. The value is capped at 100.
/// </param>
public sealed record TimerFiring(string Name, DateTimeOffset Scheduled, int Missed)
{
    private const int FixedBytes = sizeof(long) + sizeof(int);

    /// <summary>Returns the occurrence that caused an event. Null if no timer caused the event.</summary>
    /// <param name="item">An event of an invocation.</param>
    public static TimerFiring? Of(FunctionEvent item)
    {
        ArgumentNullException.ThrowIfNull(item);
        return item.Kind == EventKind.Timer ? Of(item.Record) : null;
    }

    /// <summary>Returns the occurrence with the name that the timer's tenant has chosen.</summary>
    internal static TimerFiring? Of(EventRecord record) =>
        Decode(record.Key.Span, record.Context.Baggage.CarriedTenant);

    /// <summary>
    /// Encodes a <see cref="TimerFiring"/> in little-endian format. A timer event stores these bytes
    /// as its key.
    /// </summary>
    internal static byte[] Encode(string name, long scheduledMs, int missed)
    {
        var encoded = new byte[FixedBytes + Encoding.UTF8.GetByteCount(name)];
        BinaryPrimitives.WriteInt64LittleEndian(encoded, scheduledMs);
        BinaryPrimitives.WriteInt32LittleEndian(encoded.AsSpan(sizeof(long)), missed);
        Encoding.UTF8.GetBytes(name, encoded.AsSpan(FixedBytes));
        return encoded;
    }

    /// <summary>Decodes a firing. Returns null if the bytes are invalid.</summary>
    internal static TimerFiring? Decode(ReadOnlySpan<byte> encoded, string? tenant = null)
    {
        if (encoded.Length < FixedBytes)
        {
            return null;
        }

        var ms = BinaryPrimitives.ReadInt64LittleEndian(encoded);
        return ms is < 0 or > 253_402_300_799_999
            ? null
            : new TimerFiring(
                TimerNames.Local(Encoding.UTF8.GetString(encoded[FixedBytes..]), tenant),
                DateTimeOffset.FromUnixTimeMilliseconds(ms),
                BinaryPrimitives.ReadInt32LittleEndian(encoded[sizeof(long)..])
            );
    }
}
