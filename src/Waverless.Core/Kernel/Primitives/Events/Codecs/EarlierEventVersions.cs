using System.Globalization;
using System.Text;
using Waverless.Binary;

namespace Waverless.Events;

/// <summary>Reads from the fixed fields of versions 1 to 3 what version 4 has tagged fields for.</summary>
/// <remarks>
/// <para>
/// Version 3 ends with the length-prefixed trace state, in which a line feed and the values of
/// <c>CarryScoped</c> can follow. With the flag 128, it begins with the entry <c>wvl=PARTITION,</c> or
/// <c>wvk=PARTITION,wvf=FAIRNESS;PRIORITY,</c>. The keys are escaped, the priority has two hex digits, and a
/// colon before the priority marks an implied key. Release 1.0.0 copies the entry to HTTP headers and to
/// new events, without the flag. Optional baggage is omitted.
/// </para>
/// <para>
/// A debounced message has the highest key revision, and a debounced key event has an ordering key. Their
/// priority and times replace the cascade. The due time of a message is its negated key revision.
/// </para>
/// </remarks>
internal static class EarlierEventVersions
{
    private const EventFlags EntryFlag = (EventFlags)128;
    private const ulong DebouncedMessage = ulong.MaxValue;
    private const int PriorityBytes = 2;

    private static ReadOnlySpan<byte> Name => "wvl="u8;

    private static ReadOnlySpan<byte> NameBeforeFlow => "wvk="u8;

    public static bool TryRead(
        ReadOnlySpan<byte> rest,
        bool hasState,
        EventKind kind,
        ref EventFrame frame
    )
    {
        var state = ReadOnlySpan<byte>.Empty;
        if (
            (hasState && !Leb128.TryReadBytes(ref rest, out state))
            || !rest.IsEmpty
            || state.Length > ushort.MaxValue
        )
        {
            return false;
        }

        if ((frame.Flags & EntryFlag) != 0)
        {
            frame.Flags &= ~EntryFlag;
            frame.PartitionKey = TakeEntry(ref state, ref frame.Context);
        }

        if (!state.IsEmpty)
        {
            frame.Context = WithState(frame.Context, Encoding.UTF8.GetString(state));
        }

        ReadTiming(kind, ref frame);
        return true;
    }

    private static WorkContext WithState(in WorkContext context, string state)
    {
        var parts = state.Split('\n', 2);
        return context with
        {
            Trace = context.Trace with { State = parts[0] },
            Baggage = context.Baggage.With(BaggageTag.Scoped, parts.ElementAtOrDefault(1)),
        };
    }

    private static void ReadTiming(EventKind kind, ref EventFrame frame)
    {
        if (kind == EventKind.Message && (long)frame.KeyRevision < 0)
        {
            var revision = frame.KeyRevision;
            frame.KeyRevision = 0;
            if (revision != DebouncedMessage)
            {
                frame.Timing = new DueTiming(-(long)revision);
                return;
            }
        }
        else if (kind.IsKeyChange() && frame.OrderingKey.Span is [(byte)'d'])
        {
            frame.OrderingKey = default;
        }
        else
        {
            return;
        }

        var times = frame.Cascade;
        frame.Timing = new DebounceTiming(
            (byte)times.RootNode,
            (uint)(times.BootId >> 32),
            (uint)times.BootId
        )
        {
            IsUntagged = true,
        };
        frame.Cascade = new(0, 0, 0, times.Depth);
    }

    private static string? TakeEntry(scoped ref ReadOnlySpan<byte> state, ref WorkContext context)
    {
        var hasFlow = state.StartsWith(NameBeforeFlow);
        var partitionKey = Unescape(TakeValue(ref state));
        var entry = hasFlow ? TakeValue(ref state) : default;
        var last = entry.Length - PriorityBytes - 1;
        if (
            last >= 0
            && byte.TryParse(
                entry[(last + 1)..],
                NumberStyles.AllowHexSpecifier,
                CultureInfo.InvariantCulture,
                out var priority
            )
        )
        {
            context = context with
            {
                FairnessKey = Unescape(entry[..last]),
                Priority = priority,
                IsKeyImplied = entry[last] == ':',
            };
        }

        return partitionKey;
    }

    private static ReadOnlySpan<byte> TakeValue(scoped ref ReadOnlySpan<byte> state)
    {
        var end = state.IndexOf((byte)',');
        if (end < Name.Length)
        {
            return default;
        }

        var value = state[Name.Length..end];
        state = state[(end + 1)..];
        return value;
    }

    private static string? Unescape(ReadOnlySpan<byte> key) =>
        key.IsEmpty ? null : Uri.UnescapeDataString(Encoding.UTF8.GetString(key));
}
