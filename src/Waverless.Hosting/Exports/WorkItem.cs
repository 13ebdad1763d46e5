using System.Security.Cryptography;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Hosting.Exports;

/// <summary>A system record or an event in an export. The encoding is part of the export format.</summary>
/// <param name="Target">The partition. For an event, also its function, state and due time.</param>
/// <param name="Order">Place of the item among the commits of its partition.</param>
/// <param name="Event">The event. Null for a record.</param>
/// <param name="Records">The record, or the calls of the event without their prefix.</param>
internal sealed record WorkItem(
    OutboxTarget Target,
    (ulong Revision, int Ordinal) Order,
    EventRecord? Event,
    IReadOnlyList<KvEntry> Records
)
{
    private const byte Version = 1;

    /// <summary>Whether a key event is about its key's exported value. Null if that is unknown.</summary>
    /// <remarks>An optional last byte, which release 1.2.0 ignores.</remarks>
    public bool? IsKeyCurrent { get; init; }

    /// <summary>The kind of an imported record. Null for an event, and for an undeclared record.</summary>
    public RecordKind? Kind { get; private init; }

    public string KindName => Event is null ? RecordKinds.NameOf(Records[0].Key.Span) : "event";

    /// <summary>Whether runs compare the item's revision with those of other items.</summary>
    public bool IsOrdered => Event is not null || Kind?.Export == RecordExport.Ordered;

    /// <exception cref="FormatException">The bytes are damaged, or have a later version.</exception>
    public static WorkItem Decode(string app, byte[] bytes) =>
        bytes is [Version, .., _, _, _, _] && bytes.EndsWith(ChecksumOf(bytes.AsSpan(..^4)))
            ? BinaryFields.Read(
                bytes.AsMemory(1..^4),
                reader => new WorkItem(
                    new(
                        new(app, reader.ReadByte()),
                        reader.ReadString(),
                        (EventState)reader.ReadByte(),
                        reader.ReadInt64(),
                        reader.ReadByte()
                    )
                    {
                        Once = reader.ReadBoolean()
                            ? new EventOnce(Read(reader), reader.ReadInt64(), Read(reader))
                            : null,
                    },
                    (reader.ReadUInt64(), reader.ReadInt32()),
                    Read(reader) is [_, ..] record
                        ? EventRecord.Decode(record) ?? throw new FormatException()
                        : null,
                    reader.ReadList(() =>
                        new KvEntry(new(Read(reader)), Read(reader), 0, reader.ReadInt64())
                    )
                )
                {
                    IsKeyCurrent =
                        reader.BaseStream.Position < reader.BaseStream.Length
                            ? reader.ReadBoolean()
                            : null,
                }
            )
            : throw new FormatException();

    /// <summary>Adds the id that an event has by its position. Must precede a change of partition.</summary>
    public WorkItem WithId() =>
        Event is { Source: null }
        && Order is (< ulong.MaxValue and var revision, >= 0 and var ordinal)
            ? this with
            {
                Event = Event with { Source = new(Target.Partition, revision, ordinal) },
            }
            : this;

    public WorkItem WithKind(Plugins plugins) =>
        Event is null ? this with { Kind = plugins.KindOf(Records[0].Key.Span) } : this;

    public byte[] Encode()
    {
        var bytes = BinaryFields.Write(writer =>
        {
            writer.Write(Version);
            writer.Write((byte)Target.Partition.Number);
            writer.Write(Target.Function);
            writer.Write((byte)Target.State);
            writer.Write(Target.DueMs);
            writer.Write(Target.Priority);
            writer.Write(Target.Once is not null);
            if (Target.Once is var (key, lifetimeMs, fingerprint))
            {
                Write(writer, key.Span);
                writer.Write(lifetimeMs);
                Write(writer, fingerprint.Span);
            }

            writer.Write(Order.Revision);
            writer.Write(Order.Ordinal);
            Write(writer, Event?.ToBytes());
            writer.WriteList(
                Records,
                entry =>
                {
                    Write(writer, entry.Key.Span);
                    Write(writer, entry.Value.Span);
                    writer.Write(entry.DeadlineMs);
                }
            );
            if (IsKeyCurrent is { } isCurrent)
            {
                writer.Write(isCurrent);
            }
        });
        return [.. bytes, .. ChecksumOf(bytes)];
    }

    private static byte[] ChecksumOf(ReadOnlySpan<byte> bytes) => SHA256.HashData(bytes)[..4];

    private static byte[] Read(BinaryReader reader) =>
        reader.Read7BitEncodedInt() is var length && length <= reader.BaseStream.Length
            ? reader.ReadBytes(length)
            : throw new FormatException();

    private static void Write(BinaryWriter writer, ReadOnlySpan<byte> bytes)
    {
        writer.Write7BitEncodedInt(bytes.Length);
        writer.Write(bytes);
    }
}
