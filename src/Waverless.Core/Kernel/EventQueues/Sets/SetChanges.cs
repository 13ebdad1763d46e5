using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>A write or deletion of a key that belongs to a set.</summary>
/// <param name="Key">The key.</param>
/// <param name="IsPut">Whether the key is written.</param>
/// <param name="Number">
/// For a write, the expiry time in Unix milliseconds. For a deletion, the revision that the key must have.
/// 0 if there is none.
/// </param>
/// <param name="Count">Value of a count key. -1 for an invalid value and for other keys.</param>
internal readonly record struct SetChange(KvKey Key, bool IsPut, long Number, int Count)
{
    /// <summary>Whether the key can be absent because of this change.</summary>
    public bool CanRemove => !IsPut || Number != 0;
}

/// <summary>The changes that one commit makes to one set, as the payload of an event.</summary>
/// <param name="Target">The declaration, because the partition's owner can have another version.</param>
/// <param name="Items">The changes in the order of the commit.</param>
/// <param name="WasFirstAbsent">Whether the key of the first change was absent before the commit.</param>
internal sealed record SetChanges(KeySetTarget Target, List<SetChange> Items, bool WasFirstAbsent)
{
    private const byte Version = 1;

    /// <exception cref="InvalidDataException">A later release has written the payload.</exception>
    public static SetChanges Decode(ReadOnlyMemory<byte> payload)
    {
        using var reader = new BinaryReader(new MemoryStream(payload.ToArray()));
        if (reader.ReadByte() != Version)
        {
            throw new InvalidDataException("The event has a newer format. Update this node.");
        }

        var wasAbsent = reader.ReadBoolean();
        var keys = KeySet.Parse(reader.ReadString());
        var changes = new SetChanges(new(keys, [.. reader.ReadString().Split(' ')]), [], wasAbsent);
        while (reader.BaseStream.Position < payload.Length)
        {
            changes.Items.Add(
                new(
                    new KvKey(reader.ReadBytes(reader.Read7BitEncodedInt())),
                    reader.ReadBoolean(),
                    reader.Read7BitEncodedInt64(),
                    reader.ReadInt32()
                )
            );
        }

        return changes;
    }

    public byte[] Encode()
    {
        var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Version);
        writer.Write(WasFirstAbsent);
        writer.Write(Target.Keys.Text);
        writer.Write(string.Join(' ', Target.Functions));
        foreach (var change in Items)
        {
            writer.Write7BitEncodedInt(change.Key.Span.Length);
            writer.Write(change.Key.Span);
            writer.Write(change.IsPut);
            writer.Write7BitEncodedInt64(change.Number);
            writer.Write(change.Count);
        }

        return bytes.ToArray();
    }
}
