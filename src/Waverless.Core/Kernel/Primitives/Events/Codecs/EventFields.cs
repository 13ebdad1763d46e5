using System.Buffers.Binary;
using System.Text;
using Waverless.Binary;

namespace Waverless.Events;

/// <summary>The tagged fields at the end of an event record of version 4.</summary>
internal static class EventFields
{
    private const int PartitionKey = 17;

    /// <summary>The due time in Unix milliseconds (8 bytes).</summary>
    private const int Due = 18;

    /// <summary>The priority (1 byte), the quiet period (4) and the longest delay (4).</summary>
    private const int Debounce = 19;
    private const int DebounceBytes = 9;

    /// <summary>The expiry time in Unix milliseconds (8 bytes).</summary>
    private const int Expiry = 20;

    /// <summary>The id of the only node that may run the event (4 bytes).</summary>
    private const int Node = 21;

    private const int StartedBy = 22;

    /// <summary>A <see cref="PayloadRef"/>.</summary>
    private const int Stored = 23;

    private const int Required =
        (1 << PartitionKey) | (1 << Debounce) | (1 << Node) | (1 << Stored);

    /// <summary>Writes the fields, and returns their length. An empty span only measures them.</summary>
    public static int Write(Span<byte> to, EventRecord record)
    {
        var fields = new FieldWriter(to);
        Span<byte> value = stackalloc byte[DebounceBytes];
        fields.Write(PartitionKey, record.PartitionKey);
        switch (record.Timing)
        {
            case DueTiming due:
                BinaryPrimitives.WriteInt64LittleEndian(value, due.DueMs);
                fields.Write(Due, value[..sizeof(long)]);
                break;
            case ExpiryTiming expiry:
                BinaryPrimitives.WriteInt64LittleEndian(value, expiry.ExpiresMs);
                fields.Write(Expiry, value[..sizeof(long)]);
                break;
            case DebounceTiming debounce:
                value[0] = debounce.Priority;
                BinaryPrimitives.WriteUInt32LittleEndian(value[1..], debounce.QuietMs);
                BinaryPrimitives.WriteUInt32LittleEndian(value[5..], debounce.DelayMaxMs);
                fields.Write(Debounce, value);
                break;
        }

        if (record.Node != 0)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(value, record.Node);
            fields.Write(Node, value[..sizeof(uint)]);
        }

        fields.Write(StartedBy, record.StartedBy);
        if (record.Stored is { } stored)
        {
            fields.Write(Stored, stored.Encode());
        }

        ContextCodec.Write(ref fields, record.Context);
        return fields.Length;
    }

    public static bool TryRead(ReadOnlySpan<byte> encoded, ref EventFrame frame)
    {
        if (ContextCodec.Decode(encoded, Required) is not { } context)
        {
            return false;
        }

        frame.Context = context with
        {
            Trace = frame.Context.Trace with { State = context.TraceState },
        };
        for (var fields = new FieldReader(encoded); fields.MoveNext(); )
        {
            var value = fields.Value;
            switch (fields.Tag)
            {
                case PartitionKey:
                    frame.PartitionKey =
                        context.Baggage.Tenant is { } same && Ascii.Equals(value, same)
                            ? same
                            : fields.Text;
                    break;
                case Due when value.Length == sizeof(long):
                    frame.Timing = new DueTiming(BinaryPrimitives.ReadInt64LittleEndian(value));
                    break;
                case Expiry when value.Length == sizeof(long):
                    frame.Timing = new ExpiryTiming(BinaryPrimitives.ReadInt64LittleEndian(value));
                    break;
                case Debounce when value.Length == DebounceBytes:
                    frame.Timing = new DebounceTiming(
                        value[0],
                        BinaryPrimitives.ReadUInt32LittleEndian(value[1..]),
                        BinaryPrimitives.ReadUInt32LittleEndian(value[5..])
                    );
                    break;
                case Node when value.Length == sizeof(uint):
                    frame.Node = BinaryPrimitives.ReadUInt32LittleEndian(value);
                    break;
                case StartedBy:
                    frame.StartedBy = fields.Text;
                    break;
                case Stored when PayloadRef.Decode(value) is { } stored:
                    frame.Stored = stored;
                    break;
                case Debounce or Node or Stored:
                    return false;
            }
        }

        return true;
    }
}

/// <summary>The parts of a record under construction whose encoding depends on the version.</summary>
internal struct EventFrame
{
    public WorkContext Context;
    public CascadeRef Cascade;
    public ulong KeyRevision;
    public ReadOnlyMemory<byte> OrderingKey;
    public EventFlags Flags;
    public string? PartitionKey;
    public EventTiming? Timing;
    public uint Node;
    public string? StartedBy;
    public PayloadRef? Stored;
}
