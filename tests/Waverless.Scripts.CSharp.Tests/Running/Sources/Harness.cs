global using System;
global using System.Collections.Generic;
global using System.Linq;
global using System.Threading.Tasks;
using System.Globalization;
using System.Numerics;

/// <summary>The fixed part of a random program. The other part has <c>Methods</c>.</summary>
public static partial class Harness
{
    /// <summary>The interpreter optimizes a method after 1,000 calls.</summary>
    private const int Calls = 1_150;

    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;
    private static readonly long[] Longs =
    [
        0,
        1,
        -1,
        77,
        int.MaxValue,
        int.MinValue,
        uint.MaxValue,
        long.MaxValue,
        long.MinValue,
        (1L << 60) + (1L << 36) + 1,
        -300,
    ];
    private static readonly double[] Doubles =
    [
        0,
        -0.0,
        0.1,
        2.5,
        -0.5,
        -1.5,
        255.5,
        2147483647.5,
        -3e9,
        1e19,
        double.Epsilon,
        double.NaN,
        double.PositiveInfinity,
    ];
    private static long s_hash;

    /// <summary>Returns a hash of the noted values for each call of a method.</summary>
    public static async Task<string> Run(int method)
    {
        var hashes = new long[Calls];
        for (var n = 0; n < Calls; n++)
        {
            s_hash = 0;
            try
            {
                (Methods[method] as Action<int>)?.Invoke(n);
                await ((Methods[method] as Func<int, Task>)?.Invoke(n) ?? Task.CompletedTask);
                if (Methods[method] is Func<int, IEnumerable<long>> iterator)
                {
                    iterator(n).Take(1 + (n % 7)).ToList().ForEach(Note);
                }
            }
            catch (Exception error)
            {
                Note(error);
            }

            hashes[n] = s_hash;
        }

        return string.Join(' ', hashes.Select(hash => hash.ToString("x", Invariant)));
    }

    private static void Note(long value) =>
        s_hash = ((s_hash ^ (s_hash >>> 29)) * 1_000_003) + value + 1;

    private static void Note(ulong value) => Note((long)value);

    // The sign of NaN depends on the processor.
    private static void Note(double value) =>
        Note(double.IsNaN(value) ? 1 : BitConverter.DoubleToInt64Bits(value));

    private static void Note(object value)
    {
        if (value is Pair pair)
        {
            Note(((long)pair.A << 8) + pair.C);
            Note(pair.B);
            return;
        }

        int[] parts = value switch
        {
            null => [-1],
            int number => [number],
            bool flag => [flag ? 1 : 0],
            decimal money => decimal.GetBits(money),
            _ => [Hash(value is Exception ? value.GetType().Name : Text(value))],
        };
        foreach (var part in parts)
        {
            Note(part);
        }
    }

    private static int Hash(string text)
    {
        var hash = 0;
        foreach (var letter in text)
        {
            hash = (hash * 31) + letter;
        }

        return hash;
    }

    private static string Text(object value) => Convert.ToString(value, Invariant);

    private static string Cut(string text) => text.Length > 20 ? text[^20..] : text;

    private static T Same<T>(T value) => value;

    private static T Square<T>(T value)
        where T : INumber<T> => value * value;

    private static T Abs<T>(T value)
        where T : INumber<T> => T.Abs(value);

    private static int Bump<T>(T value)
        where T : ICounter => value.Bump() + value.Bump();

    private static void Swap<T>(ref T left, ref T right) => (left, right) = (right, left);

    private static async ValueTask<T> Later<T>(T value, bool yields)
    {
        if (yields)
        {
            await Task.Yield();
        }

        return value;
    }

    private interface ICounter
    {
        int Bump();
    }

    private record struct Pair(int A, double B, byte C) : ICounter, IDisposable
    {
        public static Pair operator +(Pair left, Pair right) =>
            new(left.A + right.C, left.B - right.B, (byte)right.A);

        public int Bump() => A += ++C;

        public void Dispose() => Note(A);
    }

    private class Cell<T>(T value)
    {
        public static T Last;

        public virtual T Get() => value;
    }
}
