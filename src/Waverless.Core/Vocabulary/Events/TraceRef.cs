using System.Diagnostics;
using Waverless.Flow;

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

    private const char Separator = '\n';

    // A fairness key alone, or TextAndKey. One field keeps invocations and records small.
    private readonly object? _texts;

    /// <summary>
    /// Vendor-specific trace data from the <c>tracestate</c> header. Null if there is none or if it
    /// is longer than 512 characters.
    /// </summary>
    public string? State
    {
        get =>
            Text?.IndexOf(Separator, StringComparison.Ordinal) is >= 0 and var end
                ? (end == 0 ? null : Text[..end])
                : Text;
        init =>
            Text = Join(
                value is { Length: > 0 and <= StateCharsMax }
                && !value.Contains(Separator, StringComparison.Ordinal)
                    ? value
                    : null,
                Carried
            );
    }

    /// <summary>
    /// Values of scoped services that travel with the trace, but are not exported with it. Null if there are
    /// none.
    /// </summary>
    internal string? Carried
    {
        get =>
            Text?.IndexOf(Separator, StringComparison.Ordinal) is >= 0 and var end
                ? Text[(end + 1)..]
                : null;
        init => Text = Join(State, value);
    }

    /// <summary>
    /// <see cref="State"/> and <see cref="Carried"/> as they are stored and sent to other nodes. An HTTP
    /// header cannot contain the line feed between them, so callers cannot supply carried values.
    /// </summary>
    internal string? Text
    {
        get => (_texts as TextAndKey)?.Text;
        init => _texts = Pack(value, FairnessKey);
    }

    /// <summary>Fairness key that was named or inherited. Null if there is none.</summary>
    internal string? FairnessKey
    {
        get => _texts as string ?? (_texts as TextAndKey)?.Key;
        init => (_texts, IsKeyImplied) = (value == FairnessKey ? _texts : Pack(Text, value), false);
    }

    /// <summary>Whether the fairness key comes from a partition key. Setting a key resets this.</summary>
    internal bool IsKeyImplied { get; init; }

    internal bool HasNamedKey => FairnessKey is not null && !IsKeyImplied;

    /// <summary>Priority that was named or inherited, as in <see cref="EventPosition"/>.</summary>
    internal byte Priority
    {
        get => (byte)(field ^ EventPosition.NormalPriority);
        init => field = (byte)(value ^ EventPosition.NormalPriority);
    }

    /// <summary>Whether an event has started the work, which exempts it from quotas. Not stored.</summary>
    internal bool FollowsEvent { get; init; }

    /// <summary>Whether there is a fairness key, or a priority other than normal.</summary>
    internal bool HasFlow => FairnessKey is not null || Priority != EventPosition.NormalPriority;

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

        Span<byte> trace = stackalloc byte[16];
        Span<byte> span = stackalloc byte[8];
        context.TraceId.CopyTo(trace);
        context.SpanId.CopyTo(span);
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

    /// <summary>Returns the trace with the fairness key, priority and origin of another trace.</summary>
    internal TraceRef WithFlowOf(in TraceRef other) =>
        this with
        {
            FairnessKey = other.FairnessKey,
            IsKeyImplied = other.IsKeyImplied,
            Priority = other.Priority,
            FollowsEvent = other.FollowsEvent,
        };

    /// <summary>Returns the trace with a key that a sender has named. Null keeps the key.</summary>
    internal TraceRef Named(string? fairnessKey) =>
        fairnessKey is null ? this : this with { FairnessKey = fairnessKey };

    /// <summary>Returns the trace for a record, without a key that repeats the partition key.</summary>
    internal TraceRef For(string? partitionKey) =>
        FairnessKey is { } key && key == FairnessKeys.Of(partitionKey)
            ? this with
            {
                FairnessKey = null,
            }
            : this;

    /// <summary>Sets the fairness key that a partition key implies, unless there is a key.</summary>
    internal TraceRef OrImplied(string? partitionKey) =>
        FairnessKey is null && FairnessKeys.Of(partitionKey) is { } key
            ? this with
            {
                FairnessKey = key,
                IsKeyImplied = true,
            }
            : this;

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

    private static object? Pack(string? text, string? key) =>
        text is null ? key : new TextAndKey(text, key);

    private static string? Join(string? state, string? carried) =>
        carried is null ? state : $"{state}{Separator}{carried}";

    private sealed record TextAndKey(string Text, string? Key);
}
