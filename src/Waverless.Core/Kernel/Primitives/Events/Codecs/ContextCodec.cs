using Waverless.Binary;

namespace Waverless.Events;

/// <summary>
/// Encodes a context without its trace ids, for events, timers, workflows, calls and the history.
/// </summary>
/// <remarks>
/// The tags 1 to 15 belong to the context, 16 to 31 to the enclosing record, and all others to the baggage,
/// whose values are UTF-8. Unknown optional baggage is passed on.
/// </remarks>
internal static class ContextCodec
{
    private const ulong NamedKey = 1;
    private const ulong TraceState = 2;
    private const ulong ImpliedKey = 3;
    private const ulong Priority = 5;
    private const ulong FirstBaggage = 32;

    public static byte[] Encode(in WorkContext context)
    {
        var fields = default(FieldWriter);
        Write(ref fields, context);
        var bytes = new byte[fields.Length];
        fields = new(bytes);
        Write(ref fields, context);
        return bytes;
    }

    /// <summary>Returns null if the bytes are malformed, or have an unknown required field.</summary>
    /// <param name="encoded">The fields.</param>
    /// <param name="recordTags">One bit for each tag that the enclosing record reads.</param>
    public static WorkContext? Decode(ReadOnlySpan<byte> encoded, ulong recordTags = 0)
    {
        var context = default(WorkContext);
        var fields = new FieldReader(encoded);
        List<(BaggageTag, string)>? values = null;
        string? tenant = null;
        while (fields.MoveNext())
        {
            switch (fields.Tag)
            {
                case NamedKey or ImpliedKey:
                    context = context with
                    {
                        FairnessKey = fields.Text,
                        IsKeyImplied = fields.Tag == ImpliedKey,
                    };
                    break;
                case TraceState:
                    context = context with { Trace = new() { State = fields.Text } };
                    break;
                case Priority when fields.Value is [var priority]:
                    context = context with { Priority = priority };
                    break;
                case (ulong)BaggageTag.Tenant when fields.Value.Length <= ushort.MaxValue:
                    tenant = fields.Text;
                    break;
                case >= FirstBaggage
                and <= ushort.MaxValue
                    when fields.Value.Length <= ushort.MaxValue
                        && (fields.IsOptional || Enum.IsDefined((BaggageTag)fields.Tag)):
                    (values ??= []).Add(((BaggageTag)fields.Tag, fields.Text));
                    break;
                case < FirstBaggage when (recordTags & (1UL << (int)fields.Tag)) != 0:
                case var _ when fields.IsOptional:
                    break;
                default:
                    return null;
            }
        }

        return fields.IsAtEnd
            ? context with
            {
                Baggage = (values is null ? default : new Baggage(values)) with { Tenant = tenant },
            }
            : null;
    }

    /// <summary>Reads length-prefixed fields, like <see cref="Decode"/>.</summary>
    public static WorkContext? Take(scoped ref ReadOnlySpan<byte> rest) =>
        Leb128.TryReadBytes(ref rest, out var fields) ? Decode(fields) : null;

    public static void Write(ref FieldWriter fields, in WorkContext context)
    {
        fields.Write(context.IsKeyImplied ? ImpliedKey : NamedKey, context.FairnessKey);
        fields.Write(TraceState, context.TraceState);
        if (context.Priority != EventPosition.NormalPriority)
        {
            fields.Write(Priority, [context.Priority]);
        }

        if (!context.Baggage.HasOthers)
        {
            fields.Write((ulong)BaggageTag.Tenant, context.Baggage.Tenant);
            return;
        }

        foreach (var (tag, text) in context.Baggage.Values)
        {
            fields.Write((ulong)tag, text);
        }
    }
}
