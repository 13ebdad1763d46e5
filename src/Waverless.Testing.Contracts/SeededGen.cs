using System.Globalization;
using CsCheck;

namespace Waverless;

/// <summary>Makes property checks repeatable.</summary>
internal static class SeededGen
{
    /// <summary>
    /// Derives all values from the environment variable WAVERLESS_CHECK_SEED, if that is set. CsCheck's own
    /// seed decides only the first value of a check.
    /// </summary>
    public static Gen<T> Seeded<T>(this Gen<T> gen) =>
        Environment.GetEnvironmentVariable("WAVERLESS_CHECK_SEED") is { Length: > 0 } seed
            ? new Sequence<T>(gen, int.Parse(seed, CultureInfo.InvariantCulture))
            : gen;

    private sealed class Sequence<T>(Gen<T> gen, int seed) : Gen<T>
    {
        private readonly Random _seeds = new(seed);

        public override T Generate(PCG pcg, Size? min, out Size size)
        {
            lock (_seeds)
            {
                pcg = new PCG(1, (ulong)_seeds.NextInt64());
            }

            return gen.Generate(pcg, min, out size);
        }
    }
}
