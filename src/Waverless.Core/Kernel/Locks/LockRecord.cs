using System.Buffers.Binary;
using Waverless.Kv;

namespace Waverless.Locks;

/// <summary>
/// Encodes the system record of a held lock. The boot id changes with each restart, so an old
/// record never matches a new lock.
/// </summary>
/// <remarks>
/// Key: "lock/", the locked key, a zero byte, boot id (8 bytes), lock number (8 bytes).
/// Value: version (1 byte), mode (1 byte).
/// </remarks>
internal static class LockRecord
{
    private const byte Version = 1;

    /// <summary>Prefix of the keys of all lock records.</summary>
    public const string PrefixText = "lock/";

    private static ReadOnlySpan<byte> Prefix => "lock/"u8;

    public static byte[] KeyOf(KvKey locked, ulong boot, ulong hold)
    {
        var key = new byte[Prefix.Length + locked.Span.Length + 17];
        Prefix.CopyTo(key);
        locked.Span.CopyTo(key.AsSpan(Prefix.Length));
        var tail = key.AsSpan(Prefix.Length + locked.Span.Length + 1);
        BinaryPrimitives.WriteUInt64BigEndian(tail, boot);
        BinaryPrimitives.WriteUInt64BigEndian(tail[8..], hold);
        return key;
    }

    /// <summary>
    /// Returns a function that checks whether a record contains the given boot id.
    /// </summary>
    public static Func<ReadOnlyMemory<byte>, bool> MatchesBoot(ulong boot) =>
        key => key.Length > 16 && BinaryPrimitives.ReadUInt64BigEndian(key.Span[^16..]) == boot;

    public static ReadOnlySpan<byte> LockedKeyOf(ReadOnlySpan<byte> record) =>
        record[Prefix.Length..^17];

    public static ReadOnlySpan<byte> ValueOf(LockMode mode) =>
        mode == LockMode.Write ? [Version, 0] : [Version, 1];
}
