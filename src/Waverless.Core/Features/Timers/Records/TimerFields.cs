using System.Buffers.Binary;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Events;
using Waverless.Schedules;

namespace Waverless.Timers;

/// <summary>Encodes the tagged fields of a <see cref="TimerRecord"/>, including its context.</summary>
/// <remarks>
/// Release 1.4.0 drops the even tags when it fires a timer. It suspends a timer with the odd tag, which it
/// would otherwise fire beyond its end.
/// </remarks>
internal static class TimerFields
{
    private const int Expression = 16;
    private const int Dialect = 18;
    private const int StartsAt = 20;
    private const int EndsAt = 21;
    private const int GroupName = 22;
    private const int GroupVersion = 24;
    private const int Program = 26;
    private const int Missed = 28;

    /// <summary>The first millisecond of the year 1.</summary>
    private const long TimeMsMin = -62_135_596_800_000;

    /// <summary>Returns null if the timer has no fields.</summary>
    public static byte[]? Encode(TimerRecord timer)
    {
        var fields = default(FieldWriter);
        Write(ref fields, timer);
        if (fields.Length == 0)
        {
            return null;
        }

        var bytes = new byte[fields.Length];
        fields = new(bytes);
        Write(ref fields, timer);
        return bytes;
    }

    /// <summary>Returns the timer with its fields. Null if they are malformed or unknown.</summary>
    public static TimerRecord? Decode(ReadOnlySpan<byte> encoded, TimerRecord timer)
    {
        if (ContextCodec.Decode(encoded, recordTags: 1UL << EndsAt) is not { } context)
        {
            return null;
        }

        var read = timer with { Context = context };
        for (var fields = new FieldReader(encoded); read is not null && fields.MoveNext(); )
        {
            read = With(read, fields);
        }

        return read;
    }

    private static TimerRecord? With(TimerRecord timer, FieldReader field)
    {
        var when = timer.When;
        long? number =
            field.Value.Length == sizeof(long)
                ? BinaryPrimitives.ReadInt64LittleEndian(field.Value)
                : null;
        DateTimeOffset? time = number is >= TimeMsMin and <= TimerRecord.NeverMs
            ? DateTimeOffset.FromUnixTimeMilliseconds(number.Value)
            : null;
        return field.Tag switch
        {
            Expression => WithSource(timer, when.Source with { Text = field.Text }),
            Dialect when field.Value is [var dialect] => WithSource(
                timer,
                when.Source with
                {
                    Dialect = (CronDialect)dialect,
                }
            ),
            StartsAt or EndsAt when time is null => null,
            StartsAt => timer with { When = when with { StartsAt = time } },
            EndsAt => timer with { When = when with { EndsAt = time } },
            GroupName => timer with { Group = new(field.Text, timer.Group?.Version) },
            GroupVersion when timer.Group is { } group => timer with
            {
                Group = new(group.Name, field.Text),
            },
            Program => timer with { Program = field.Text },
            Missed => timer with { Missed = number ?? 0 },
            _ => timer,
        };
    }

    private static TimerRecord WithSource(TimerRecord timer, CronSource source) =>
        timer with
        {
            When = timer.When with { Source = source },
        };

    private static void Write(ref FieldWriter fields, TimerRecord timer)
    {
        var when = timer.When;
        if (!timer.Context.IsEmpty)
        {
            ContextCodec.Write(ref fields, timer.Context);
        }

        fields.Write(Expression, when.Source.Text);
        if (when.Source.Dialect != CronDialect.Unspecified)
        {
            fields.Write(Dialect, [(byte)when.Source.Dialect]);
        }

        Write(ref fields, StartsAt, when.StartsAt?.ToUnixTimeMilliseconds());
        Write(ref fields, EndsAt, when.EndsAt?.ToUnixTimeMilliseconds());
        fields.Write(GroupName, timer.Group?.Name);
        fields.Write(GroupVersion, timer.Group?.Version);
        fields.Write(Program, timer.Program);
        Write(ref fields, Missed, timer.Missed == 0 ? null : timer.Missed);
    }

    private static void Write(ref FieldWriter fields, ulong tag, long? number)
    {
        if (number is { } value)
        {
            Span<byte> bytes = stackalloc byte[sizeof(long)];
            BinaryPrimitives.WriteInt64LittleEndian(bytes, value);
            fields.Write(tag, bytes);
        }
    }
}
