using System.Security.Cryptography;
using Google.Protobuf;
using Waverless.Binary;
using Waverless.Cluster.Messages.Wire;
using Waverless.Kv;

namespace Waverless.Cluster.Routing;

/// <summary>A value that this node has read from the owner of its partition.</summary>
internal sealed class CachedValue(CacheKey key, ulong number, ByteString bytes)
{
    /// <summary>Estimated size of the objects around a value.</summary>
    private const int OverheadBytes = 256;

    public CacheKey Key => key;

    /// <summary>Revision number of the commit that wrote the value.</summary>
    public ulong Number => number;

    public ByteString Bytes => bytes;

    public long Size => OverheadBytes + key.Key.Span.Length + bytes.Length;

    /// <summary>Distinguishes the value from one with the same revision number in another history.</summary>
    /// <remarks>Numbers can repeat after a restore, a lost disk, or the removal of an app.</remarks>
    public ByteString Digest => field ??= DigestOf(key.Area, bytes.Span);

    /// <summary>Timestamp of the last read.</summary>
    public long UsedAt { get; set; }

    /// <summary>Returns whether the sender of a request has the value that the owner has just read.</summary>
    public static bool IsCurrent(GetRequest request, in KvRead read, ReadOnlySpan<byte> value) =>
        request.CachedNumber != 0
        && read.Found
        && read.Number == request.CachedNumber
        && DigestOf((KeyArea)request.Area, value) == request.CachedDigest;

    // Of the system records, only chunks are cached. Their keys contain the random id of their blob.
    private static ByteString DigestOf(KeyArea area, ReadOnlySpan<byte> value) =>
        area == KeyArea.System
            ? ByteString.Empty
            : UnsafeByteOperations.UnsafeWrap(SHA256.HashData(value));
}

/// <summary>The place of a value in the cluster.</summary>
internal readonly record struct CacheKey(string App, int Partition, KeyArea Area, KvKey Key)
{
    /// <summary>The same in every process, so that simulations repeat.</summary>
    public ulong Hash =>
        FrozenHash.Mix(FrozenHash.Of(App) + (ulong)Partition) ^ FrozenHash.Of(Key.Span);
}
