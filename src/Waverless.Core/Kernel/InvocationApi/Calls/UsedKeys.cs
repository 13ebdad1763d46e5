using Waverless.Binary;

namespace Waverless.Invocations;

/// <summary>A Bloom filter of the keys that an invocation has used. Its bits are a stored format.</summary>
/// <remarks>Another key matches about 1 of 2,000 filters with 5 keys, and 1 of 20 with 20 keys.</remarks>
internal struct UsedKeys(long low, long high)
{
    public const int Bytes = 2 * sizeof(long);

    private long _low = low;
    private long _high = high;

    public readonly long Low => _low;

    public readonly long High => _high;

    public static UsedKeys Of(ReadOnlySpan<byte> key) => Of((int)FrozenHash.Of(key));

    /// <summary>Returns the entry that stands for unknown keys of an app.</summary>
    public static UsedKeys OfWholeApp(string app) => Of((int)FrozenHash.Of("@", app));

    /// <summary>Adds a key. Thread-safe.</summary>
    public void Add(ReadOnlySpan<byte> key) => Add(Of(key));

    public void Add(UsedKeys other)
    {
        Interlocked.Or(ref _low, other._low);
        Interlocked.Or(ref _high, other._high);
    }

    public readonly bool MayContain(UsedKeys other) =>
        (_low & other._low) == other._low && (_high & other._high) == other._high;

    // A shift uses the lowest 6 bits of its count.
    private static UsedKeys Of(int hash) =>
        new((1L << hash) | (1L << (hash >> 6)), (1L << (hash >> 12)) | (1L << (hash >> 18)));
}
