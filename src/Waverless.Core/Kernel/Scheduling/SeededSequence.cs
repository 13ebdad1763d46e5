using Waverless.Binary;

namespace Waverless.Scheduling;

/// <summary>
/// A random number generator that many threads can use without a lock: SplitMix64 with a shared
/// counter. With the same seed, a single thread always gets the same numbers.
/// </summary>
internal sealed class SeededSequence(ulong seed)
{
    private ulong _drawn = seed;

    /// <summary>Returns the next 64 random bits.</summary>
    public ulong Next() => FrozenHash.Mix(Interlocked.Increment(ref _drawn) * Stride);

    /// <summary>Returns the next number from 0 to less than <paramref name="bound"/>.</summary>
    public int Next(int bound) => (int)Math.BigMul(Next(), (ulong)(uint)bound, out _);

    // The stride is odd, so that its multiples cover all 64-bit values. It must differ from the
    // increment in FrozenHash.Mix.
    private const ulong Stride = 0xD1342543DE82EF95;
}
