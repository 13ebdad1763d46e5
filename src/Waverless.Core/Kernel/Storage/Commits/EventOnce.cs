using System.ComponentModel;

namespace Waverless.Kv;

/// <summary>
/// Idempotency record of an event, stored in the system area. Until the record expires, further
/// events with the same key are not stored. The record's value is the fingerprint, followed by the
/// stored event's revision (8 bytes) and ordinal (4 bytes), both little-endian.
/// </summary>
/// <param name="Key">Key in the system area of the partition in which the function runs.</param>
/// <param name="LifetimeMs">
/// Lifetime of the record in milliseconds of store time, at least 1.
/// </param>
/// <param name="Fingerprint">
/// Hash of the event's content, to detect that the idempotency key was reused with other content.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct EventOnce(
    ReadOnlyMemory<byte> Key,
    long LifetimeMs,
    ReadOnlyMemory<byte> Fingerprint
)
{
    /// <summary>Maximum length of a fingerprint in bytes.</summary>
    public const int FingerprintBytesMax = 64;

    /// <summary>
    /// Size in bytes of the event's revision and ordinal, which follow the fingerprint in the stored record.
    /// </summary>
    internal const int IdentityBytes = sizeof(ulong) + sizeof(int);
}
