using System.Buffers.Binary;
using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Objects;

/// <summary>The prefix in the bucket under which a partition writes and deletes objects.</summary>
/// <remarks>
/// The record moves with its partition. In a copy of the store, the record does not match its partition, so
/// the copy chooses a new prefix.
/// </remarks>
/// <param name="Id">Random part of the prefix.</param>
/// <param name="Incarnation">Incarnation of the partition that has chosen the prefix.</param>
/// <param name="IsInDatabase">Whether that partition was in a database.</param>
/// <param name="HasMarker">Whether the bucket has the object <see cref="Marker"/>.</param>
internal sealed record BucketHome(Guid Id, uint Incarnation, bool IsInDatabase, bool HasMarker)
{
    private const int Bytes = 22;

    /// <summary>Revision of the record.</summary>
    public ulong Number { get; private init; }

    /// <summary>Name of the object by which a host recognizes the bucket.</summary>
    public string Marker => ObjectId.PrefixOf(Id) + "partition";

    /// <summary>Returns null if the partition has never written to a bucket.</summary>
    public static BucketHome? Load(IKeyspaceView view, PartitionKeys keys)
    {
        Span<byte> key = stackalloc byte[PartitionKeys.PrefixBytes + ObjectKeys.Home.Span.Length];
        keys.Value(key, KeyArea.System, ObjectKeys.Home.Span);
        using var stored = view.Pin(key);
        if (!stored.IsFound)
        {
            return null;
        }

        var value = StoredValue.Bytes(stored.Bytes);
        var incarnation = BinaryPrimitives.ReadUInt32LittleEndian(value[16..]);
        return new(new Guid(value[..16]), incarnation, value[20] != 0, value[21] != 0)
        {
            Number = StoredValue.Revision(stored.Bytes),
        };
    }

    /// <summary>Adds a record to a batch that matches no partition.</summary>
    public void Disown(RecordBatch batch, PartitionKeys keys)
    {
        var key = batch.Put(
            PartitionKeys.PrefixBytes + ObjectKeys.Home.Span.Length,
            StoredValue.HeaderBytes(0) + Bytes,
            out var stored
        );
        keys.Value(key, KeyArea.System, ObjectKeys.Home.Span);
        var disowned = this with { Incarnation = 0 };
        disowned.Encode().CopyTo(StoredValue.WriteHeader(stored, Number, deadlineMs: 0));
    }

    public byte[] Encode()
    {
        var value = new byte[Bytes];
        Id.TryWriteBytes(value);
        BinaryPrimitives.WriteUInt32LittleEndian(value.AsSpan(16), Incarnation);
        value[20] = IsInDatabase ? (byte)1 : (byte)0;
        value[21] = HasMarker ? (byte)1 : (byte)0;
        return value;
    }
}
