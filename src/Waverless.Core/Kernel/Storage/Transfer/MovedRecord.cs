namespace Waverless.Kv.Transfer;

/// <summary>A record of a partition that is sent to another node's store.</summary>
/// <param name="Key">The key, without the prefix that identifies the partition in a store.</param>
/// <param name="Value">The value. Null if the record must be deleted.</param>
/// <param name="End">
/// If not empty, all keys from <paramref name="Key"/> up to this key, exclusive, must be deleted.
/// </param>
internal readonly record struct MovedRecord(
    ReadOnlyMemory<byte> Key,
    ReadOnlyMemory<byte>? Value,
    ReadOnlyMemory<byte> End = default
)
{
    /// <summary>Size of the record in bytes.</summary>
    public int Bytes => Key.Length + (Value?.Length ?? 0) + End.Length;
}
