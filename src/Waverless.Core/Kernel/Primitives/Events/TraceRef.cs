using System.Diagnostics;

namespace Waverless.Events;

/// <summary>The W3C trace context in an event record.</summary>
/// <param name="TraceHigh">First eight bytes of the trace id, big-endian.</param>
/// <param name="TraceLow">Last eight bytes of the trace id, big-endian.</param>
/// <param name="Span">The span id, big-endian.</param>
/// <param name="Flags">Trace flags. Bit 0 is "sampled".</param>
public readonly record struct TraceRef(ulong TraceHigh, ulong TraceLow, ulong Span, byte Flags)
{
    /// <summary>
    /// Maximum length of the trace state in characters. W3C Trace Context recommends passing on at
    /// least this many.
    /// </summary>
    internal const int StateCharsMax = 512;

    /// <summary>
    /// Vendor-specific trace data from the <c>tracestate</c> header. Null if there is none or if it
    /// is longer than 512 characters.
    /// </summary>
    public string? State
    {
        get;
        init =>
            field =
                value is { Length: > 0 and <= StateCharsMax }
                && !value.Contains('\n', StringComparison.Ordinal)
                    ? value
                    : null;
    }

    /// <summary>Whether the event has a trace context.</summary>
    public bool IsPresent => (TraceHigh | TraceLow) != 0;

    /// <summary>Converts an activity context to a trace reference.</summary>
    /// <param name="context">
    /// The context. If it is the default value, the result is also the default value.
    /// </param>
    public static TraceRef From(ActivityContext context)
    {
        if (context.TraceId == default)
        {
            return default;
        }

        // The ids are stored as text, which their CopyTo methods convert one character at a time.
        Span<byte> trace = stackalloc byte[16];
        Span<byte> span = stackalloc byte[8];
        Convert.FromHexString(context.TraceId.ToHexString(), trace, out _, out _);
        Convert.FromHexString(context.SpanId.ToHexString(), span, out _, out _);
        return new TraceRef(
            System.Buffers.Binary.BinaryPrimitives.ReadUInt64BigEndian(trace),
            System.Buffers.Binary.BinaryPrimitives.ReadUInt64BigEndian(trace[8..]),
            System.Buffers.Binary.BinaryPrimitives.ReadUInt64BigEndian(span),
            (byte)context.TraceFlags
        )
        {
            State = context.TraceState,
        };
    }

    /// <summary>
    /// Converts the trace reference to an activity context that is marked as remote.
    /// </summary>
    public ActivityContext ToContext()
    {
        if (!IsPresent)
        {
            return default;
        }

        Span<byte> trace = stackalloc byte[16];
        Span<byte> span = stackalloc byte[8];
        System.Buffers.Binary.BinaryPrimitives.WriteUInt64BigEndian(trace, TraceHigh);
        System.Buffers.Binary.BinaryPrimitives.WriteUInt64BigEndian(trace[8..], TraceLow);
        System.Buffers.Binary.BinaryPrimitives.WriteUInt64BigEndian(span, Span);
        return new ActivityContext(
            ActivityTraceId.CreateFromBytes(trace),
            ActivitySpanId.CreateFromBytes(span),
            (ActivityTraceFlags)Flags,
            State,
            isRemote: true
        );
    }

    /// <summary>Returns the current span, unless that span belongs to another trace.</summary>
    internal TraceRef OrCurrentSpan()
    {
        var current = From(Activity.Current?.Context ?? default);
        return !IsPresent || (current.TraceHigh, current.TraceLow) == (TraceHigh, TraceLow)
            ? current
            : this;
    }

    /// <summary>Formats the W3C header <c>traceparent</c>. Null if there is no trace.</summary>
    internal string? ToTraceParent() =>
        IsPresent ? $"00-{TraceHigh:x16}{TraceLow:x16}-{Span:x16}-{Flags:x2}" : null;
}
