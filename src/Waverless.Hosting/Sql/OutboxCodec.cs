using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Sql;

namespace Waverless.Hosting.Sql;

/// <summary>Encodes a message as the options of its send, followed by an event record.</summary>
/// <remarks>The delivery binds the partition key again, because the app can change meanwhile.</remarks>
internal static class OutboxCodec
{
    private const byte Version = 1;

    /// <summary>Returns the hash under which rows store an order or a subject.</summary>
    public static long HashOf(string subject) =>
        BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(subject)));

    public static byte[] Encode(OutboxEntry entry)
    {
        var message = entry.Message;
        var (options, sender) = (message.Options, message.Sender!.Value);
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes, Encoding.UTF8);
        writer.Write(Version);
        writer.Write(entry.App);
        writer.Write($"{message.Target}");
        writer.Write(message.Home?.Number ?? -1);
        writer.Write(message.HasFinalKey);
        writer.Write(options.Delay.Ticks);
        writer.Write((int?)options.NamedPriority ?? -1);
        writer.Write(options.IdempotencyKey ?? "");
        writer.Write(options.OrderingKey ?? "");
        writer.Write(options.PartitionKey ?? "");
        writer.Write(options.FairnessKey ?? "");
        writer.Write(options.Debounce?.Key ?? "");
        if (options.Debounce is { } debounce)
        {
            writer.Write(debounce.Quiet.Ticks);
            writer.Write(debounce.DelayMax.Ticks);
        }

        var record = new EventRecord
        {
            Kind = EventKind.Message,
            Key = message.Job?.Encode() ?? message.Request,

            // The row has the bytes of a stream after the payload, and the reference only for their length.
            Payload = options.Content is { } stream
                ? stream.After(message.Payload.Span)
                : message.Payload,
            Stored = options.Content?.ReferenceIn(sender),
            Flags = message.Flags,

            // The row has no other use for this field. 1.4.0 ignores it, and waits for the delay.
            CreatedMs = options.DueMs,
            Context = sender with { Baggage = message.BaggageWith(sender.Baggage) },
        };
        writer.Write(record.ToBytes());
        return bytes.ToArray();
    }

    /// <summary>Returns null if the bytes are malformed or have a later version.</summary>
    public static OutboxEntry? Decode(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        string? Text() => reader.ReadString() is { Length: > 0 } text ? text : null;
        TimeSpan Duration() => new(reader.ReadInt64());
        try
        {
            if (
                reader.ReadByte() != Version
                || Text() is not { } app
                || !FunctionAddress.TryParse(reader.ReadString(), out var target)
            )
            {
                return null;
            }

            var (home, hasFinalKey) = (reader.ReadInt32(), reader.ReadBoolean());
            var options = new MessageOptions
            {
                Delay = Duration(),
                NamedPriority = reader.ReadInt32() is >= 0 and var named
                    ? (MessagePriority)named
                    : null,
                IdempotencyKey = Text(),
                OrderingKey = Text(),
                PartitionKey = Text(),
                FairnessKey = Text(),
                Debounce = Text() is { } key ? new(key, Duration(), Duration()) : null,
            };
            if (EventRecord.Decode(bytes.AsSpan((int)reader.BaseStream.Position)) is not { } record)
            {
                return null;
            }

            var job = JobTag.Of(record);
            var streamBytes = int.CreateSaturating(record.ObjectBytes);
            var message = new Message(
                target,
                record.Payload[..^streamBytes],
                options with
                {
                    DueMs = record.CreatedMs,
                    Content = record.Stored is { } stored
                        ? new(record.Payload[^streamBytes..]) { IsAttachment = stored.IsAttachment }
                        : null,
                }
            )
            {
                Home = home < 0 ? null : new PartitionId(target.App, home),
                HasFinalKey = hasFinalKey,
                Tag = job,
                Request = job is null ? record.Key : default,
                Flags = record.Flags,
                Sender = new(record.Context),
            };
            return new(app, message);
        }
        catch (Exception e) when (e is IOException or FormatException or ArgumentException)
        {
            return null;
        }
    }
}
