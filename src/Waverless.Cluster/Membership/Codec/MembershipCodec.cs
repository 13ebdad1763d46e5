using Waverless.Messaging;

namespace Waverless.Cluster.Membership;

/// <summary>
/// Encodes and decodes a <see cref="MembershipMessage"/>. The format is the version (1 byte), the
/// sequence number, the boot number, the subject's address, the sender's record, the updated member
/// records and the load reports. Numbers are LEB128. Strings are preceded by their length.
/// </summary>
internal static class MembershipCodec
{
    public const byte Version = 1;

    public static byte[] Encode(MembershipMessage message)
    {
        var writer = new MembershipWriter();
        writer.Byte(Version);
        writer.Number(message.Sequence);
        writer.Number(message.Boot);
        writer.Byte(message.Subject is null ? (byte)0 : (byte)1);
        if (message.Subject is { } subject)
        {
            writer.Address(subject);
        }

        writer.Record(message.From);
        writer.Number((ulong)message.Updates.Count);
        foreach (var record in message.Updates)
        {
            writer.Record(record);
        }

        writer.Number((ulong)message.Loads.Count);
        foreach (var (node, load) in message.Loads)
        {
            writer.Load(node, load);
        }

        return writer.ToArray();
    }

    /// <summary>Decodes a message. Returns null and the reason if the bytes are invalid.</summary>
    public static MembershipMessage? TryDecode(ReadOnlySpan<byte> bytes, out string? reason)
    {
        reason = null;
        if (bytes.IsEmpty || bytes[0] != Version)
        {
            reason = bytes.IsEmpty ? "an empty message" : $"version {bytes[0]}";
            return null;
        }

        var reader = new MembershipReader(bytes[1..]);
        var message = Read(ref reader);
        if (message is null || !reader.IsAtEnd)
        {
            reason = message is null ? "an unreadable message" : "bytes after the message";
            return null;
        }

        return message;
    }

    /// <summary>Returns an upper bound for the encoded size of a member record.</summary>
    public static int BytesOf(MemberRecord record)
    {
        var profile = record.Profile;
        var texts = profile.Address.Host.Length + (profile.HttpAddress?.Length ?? 0);
        foreach (var tag in profile.Tags)
        {
            texts += tag.Length + 2;
        }

        return 48 + texts;
    }

    public static int BytesOf(LoadReport load) => 32 + load.Body.Length;

    private static MembershipMessage? Read(ref MembershipReader reader)
    {
        NodeAddress? subject = null;
        if (
            !reader.TryNumber(out var sequence)
            || !reader.TryNumber(out var boot)
            || !reader.TryByte(out var hasSubject)
            || hasSubject > 1
            || (hasSubject == 1 && !reader.TryAddress(out subject))
            || !reader.TryRecord(out var from)
            || from.Health is not (MemberHealth.Alive or MemberHealth.Left)
            || !TryReadUpdates(ref reader, out var news)
            || !TryReadLoads(ref reader, out var loads)
        )
        {
            return null;
        }

        return new MembershipMessage(from)
        {
            Sequence = sequence,
            Boot = boot,
            Subject = subject,
            Updates = news,
            Loads = loads,
        };
    }

    private static bool TryReadUpdates(ref MembershipReader reader, out MemberRecord[] news)
    {
        news = [];
        if (!reader.TryCount(out var count))
        {
            return false;
        }

        news = new MemberRecord[count];
        for (var i = 0; i < count; i++)
        {
            if (!reader.TryRecord(out var record))
            {
                return false;
            }

            news[i] = record;
        }

        return true;
    }

    private static bool TryReadLoads(
        ref MembershipReader reader,
        out KeyValuePair<NodeId, LoadReport>[] loads
    )
    {
        loads = [];
        if (!reader.TryCount(out var count))
        {
            return false;
        }

        loads = new KeyValuePair<NodeId, LoadReport>[count];
        for (var i = 0; i < count; i++)
        {
            if (!reader.TryLoad(out var node, out var load))
            {
                return false;
            }

            loads[i] = new(node, load);
        }

        return true;
    }
}
