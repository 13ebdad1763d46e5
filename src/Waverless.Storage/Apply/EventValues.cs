using Waverless.Events;
using Waverless.Kv;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Apply;

/// <summary>Removes the values of erased keys from stored events.</summary>
internal sealed class EventValues(PartitionKeys keys, OldValues old, RecordBatch batch)
{
    /// <summary>Returns the encoded event at the end of a stored record.</summary>
    public static ReadOnlySpan<byte> RecordIn(EventState state, ReadOnlySpan<byte> stored) =>
        state == EventState.Outbox ? OutboxRecord.Read(default, stored).Record.Span : stored;

    /// <summary>Rewrites the event that an operation requires.</summary>
    public void Erase(in CommitOperation o)
    {
        var key = KeyOf(o);
        var stored = old.ReadRecord(key);
        var encoded = RecordIn(o.State, stored);
        batch.Put(key, [.. stored.AsSpan(..^encoded.Length), .. WithoutValue(encoded)]);
    }

    /// <summary>
    /// Returns the new record of an event that has failed. A run that began before an erasure must not store
    /// the value again, also not in its error.
    /// </summary>
    public ReadOnlySpan<byte> ReplacementOf(in CommitOperation o) =>
        EventRecord.Decode(o.Value) is { } failed
        && failed.Kind.IsKeyChange()
        && EventRecord.Decode(old.ReadRecord(KeyOf(o))) is { LastError: Erasure.Notice } erased
        && erased.CreatedMs == failed.CreatedMs
            ? WithoutValue(o.Value)
            : o.Value;

    private static byte[] WithoutValue(ReadOnlySpan<byte> encoded)
    {
        var record = Erasure.WithoutValue(EventRecord.Decode(encoded)!);
        var bytes = new byte[record.EncodedBytes];
        record.Encode(bytes);
        return bytes;
    }

    private byte[] KeyOf(in CommitOperation o)
    {
        var key = new byte[PartitionKeys.EventBytes(o.Function)];
        keys.Event(key, o.State, o.Function, o.Position);
        return key;
    }
}
