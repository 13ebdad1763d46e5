using Waverless.Kv;

namespace Waverless.Entities.Keys;

/// <summary>
/// Encodes values as valid UTF-8 that sorts in the same order as the values. Each value ends with
/// <see cref="End"/>. This byte sorts before all other bytes of a value, so concatenated values also
/// sort correctly.
/// </summary>
internal static class IndexValue
{
    /// <summary>Byte that terminates an encoded value.</summary>
    public const byte End = (byte)'!';

    /// <summary>First byte of a value that is null.</summary>
    public const byte Null = (byte)'-';

    /// <summary>First byte of a value that is not null.</summary>
    public const byte Present = (byte)'=';

    private const string TimeFormat = "yyyy-MM-ddTHH:mm:ss.FFFFFFF";

    /// <summary>Appends a value.</summary>
    /// <exception cref="NotSupportedException">Values of this type have no order.</exception>
    public static void Write<T>(KeyBuffer into, T value)
    {
        if (value is null)
        {
            into.Write(Null);
        }
        else
        {
            into.Write(Present);
            WritePresent(into, value);
        }

        into.Write(End);
    }

    /// <summary>Returns the encoding of a value.</summary>
    public static byte[] Encode(object? value, bool keepsLongText = false)
    {
        var buffer = new KeyBuffer { KeepsLongText = keepsLongText };
        Write(buffer, value);
        return buffer.Written.ToArray();
    }

    /// <summary>Returns the bytes that follow a number of encoded values.</summary>
    public static ReadOnlySpan<byte> Skip(ReadOnlySpan<byte> bytes, int count)
    {
        for (var value = 0; value < count; value++)
        {
            bytes = bytes[(bytes.IndexOf(End) + 1)..];
        }

        return bytes;
    }

    /// <summary>
    /// Converts a local time to UTC, with the offset that its JSON contains. A time of unspecified kind
    /// counts as UTC, so that no key depends on the time zone.
    /// </summary>
    private static DateTime InstantOf(DateTime time)
    {
        if (time.Kind != DateTimeKind.Local)
        {
            return time;
        }

        var ticks = time.Ticks - TimeZoneInfo.Local.GetUtcOffset(time).Ticks;
        return new DateTime(Math.Clamp(ticks, 0, DateTime.MaxValue.Ticks), DateTimeKind.Utc);
    }

    private static void WritePresent<T>(KeyBuffer into, T value)
    {
        switch (value)
        {
            case string text:
                IndexText.Write(into, text);
                break;
            case int number:
                IndexNumber.Write(into, number);
                break;
            case long number:
                IndexNumber.Write(into, number);
                break;
            case DateTimeOffset time:
                into.Write(time.UtcDateTime, TimeFormat);
                break;
            case DateTime time:
                into.Write(InstantOf(time), TimeFormat);
                break;
            case DateOnly date:
                into.Write(date, "yyyy-MM-dd");
                break;
            case TimeOnly time:
                into.Write(time, "HH:mm:ss.FFFFFFF");
                break;
            case TimeSpan span:
                IndexNumber.Write(into, span.Ticks);
                break;
            case Guid id:
                into.Write(id, "D");
                break;
            case bool flag:
                into.Write(flag ? (byte)'1' : (byte)'0');
                break;
            case char character:
                IndexText.Write(into, character.ToString());
                break;
            case double number:
                IndexNumber.Write(into, number);
                break;
            case float number:
                IndexNumber.Write(into, (double)number);
                break;
            case Enum or decimal or byte or sbyte or short or ushort or uint or ulong:
                IndexNumber.Write(into, ((IConvertible)value).ToDecimal(null));
                break;
            default:
                throw new NotSupportedException(
                    $"Values of type {typeof(T)} cannot be indexed; expected text, a number, a "
                        + "date, a time, a Guid, a bool or an enum."
                );
        }
    }
}
