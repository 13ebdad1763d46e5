using System.Security.Cryptography;

namespace Waverless.Scripts.JavaScript.Running;

/// <summary>Seeds for <c>Math.random</c>. A script cannot derive the seeds of others from its own.</summary>
internal static class RandomSeeds
{
    /// <summary>A request to the system's generator takes microseconds, almost regardless of size.</summary>
    private const int BatchBytes = 1024;

    [ThreadStatic]
    private static ReadOnlyMemory<byte> _unused;

    public static void Fill(Span<byte> seed)
    {
        var unused =
            _unused.Length < seed.Length ? RandomNumberGenerator.GetBytes(BatchBytes) : _unused;
        unused.Span[..seed.Length].CopyTo(seed);
        _unused = unused[seed.Length..];

        // The engine's generator would stay at zero.
        seed[0] |= 1;
    }
}
