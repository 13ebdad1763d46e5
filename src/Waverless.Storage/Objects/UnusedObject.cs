using System.Buffers.Binary;
using Waverless.Kv;

namespace Waverless.Storage.Objects;

/// <summary>An object that may have no reference. For a bucket, it is a stored record.</summary>
/// <param name="id">The object.</param>
/// <param name="owner">Key of the object's blob. Empty if it is unknown.</param>
internal sealed class UnusedObject(ObjectId id, ReadOnlyMemory<byte> owner)
{
    public ObjectId Id => id;

    /// <summary>Store time at which the record was written.</summary>
    public long SinceMs { get; private init; }

    /// <summary>Revision of the record.</summary>
    public ulong Number { get; private init; }

    public static byte[] KeyOf(ObjectId id) => [.. ObjectKeys.Unused.Span, .. id.Encode()];

    public static byte[] ValueOf(long sinceMs, ReadOnlySpan<byte> owner)
    {
        var value = new byte[sizeof(long) + owner.Length];
        BinaryPrimitives.WriteInt64LittleEndian(value, sinceMs);
        owner.CopyTo(value.AsSpan(sizeof(long)));
        return value;
    }

    public static UnusedObject Read(KvEntry record) =>
        new(ObjectId.Read(record.Key.Span[^ObjectId.Bytes..]), record.Value[sizeof(long)..])
        {
            SinceMs = BinaryPrimitives.ReadInt64LittleEndian(record.Value.Span),
            Number = record.Number,
        };

    /// <summary>Returns whether an erasure covers the object. An unknown owner can be any key.</summary>
    /// <param name="key">The erased key. Empty for all keys.</param>
    /// <param name="tenant">The erased tenant. Null if a key is erased.</param>
    public bool IsErasedWith(KvKey key, RecordOwner? tenant)
    {
        if (owner.IsEmpty)
        {
            return true;
        }

        if (tenant is null)
        {
            return key.Span.IsEmpty || owner.Span.SequenceEqual(key.Span);
        }

        // A blob that belongs to no key of the app has the tenant's prefix in any app.
        return tenant.OwnsKey(owner.Span)
            || owner.Span.StartsWith(TenantKeys.PrefixOf(tenant.Tenant!));
    }
}
