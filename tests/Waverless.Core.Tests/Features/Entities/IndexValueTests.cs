using System.Text;
using CsCheck;
using Waverless.Entities.Keys;
using Waverless.Kv;

namespace Waverless.Entities;

/// <summary>The bytes of indexed values sort like the values.</summary>
public sealed class IndexValueTests
{
    private static readonly Gen<string> Text = Gen.OneOf(
            Gen.Char['\u0000', '%'].Select(c => c.ToString()),
            Gen.Char['a', 'c'].Select(c => c.ToString()),
            Gen.Char['\u00E0', '\u0800'].Select(c => c.ToString()),
            Gen.Char['\uD7F0', '\uD7FF'].Select(c => c.ToString()),
            Gen.Char['\uE000', '\uFFFF'].Select(c => c.ToString()),
            Gen.Int[0x10000, 0x10FFFF].Select(char.ConvertFromUtf32),
            Gen.Const(char.ConvertFromUtf32(0x10FFFF))
        )
        .Array[0, 6]
        .Select(string.Concat);

    [Fact]
    public void Texts_sort_by_their_ordinal_order() => Sorts(Text, string.CompareOrdinal);

    [Fact]
    public void Integers_sort_by_value() =>
        Sorts(Gen.OneOf(Gen.Long, Gen.Long[-1200, 1200], Gen.Const(long.MinValue)));

    [Fact]
    public void Large_unsigned_integers_sort_by_value() => Sorts(Gen.ULong);

    [Fact]
    public void Decimals_sort_by_value() =>
        Sorts(
            Gen.OneOf(
                Gen.Decimal,
                Gen.Select(Gen.Int[-2000, 2000], Gen.Int[0, 5], (n, scale) => n / Power(scale)),
                Gen.Const(decimal.MinValue),
                Gen.Const(decimal.MaxValue),
                Gen.Const(0.0000000000000000000000000001m)
            )
        );

    [Fact]
    public void Floating_point_numbers_sort_by_value() =>
        Sorts(
            Gen.OneOf(
                Gen.Double,
                Gen.Double[-2, 2],
                Gen.OneOf(0.0, -0.0, double.NaN, double.NegativeInfinity, double.Epsilon)
            )
        );

    [Fact]
    public void Times_with_offsets_sort_by_their_instant() =>
        Sorts(
            Gen.Select(
                Gen.Long[0, 100],
                Gen.Int[-14, 14],
                Gen.OneOf(1L, 10_000L, TimeSpan.TicksPerMinute),
                (steps, hours, step) =>
                    new DateTimeOffset(2026, 12, 31, 23, 30, 0, TimeSpan.Zero)
                        .AddTicks(steps * step)
                        .ToOffset(TimeSpan.FromHours(hours))
            )
        );

    [Fact]
    public void Dates_and_other_values_sort_by_value()
    {
        Sorts(Gen.DateTime);
        Sorts(Gen.Int[0, 3_000_000].Select(DateOnly.FromDayNumber));
        Sorts(Gen.Long[0, TimeSpan.TicksPerDay - 1].Select(ticks => new TimeOnly(ticks)));
        Sorts(Gen.Long.Select(TimeSpan.FromTicks));
        Sorts(Gen.Guid);
        Sorts(Gen.Bool);
        Sorts(Gen.Int[-2, 7].Select(number => (DayOfWeek)number));
    }

    [Fact]
    public void Null_sorts_first() =>
        Sorts(
            Gen.OneOf(Gen.Const((string?)null), Text.Select(text => (string?)text)),
            string.CompareOrdinal
        );

    [Fact]
    public void Equal_numbers_of_different_types_have_the_same_bytes()
    {
        Assert.Equal(Encode(70), Encode(70L));
        Assert.Equal(Encode(70), Encode(70.00m));
        Assert.Equal(Encode(-5), Encode((short)-5));
    }

    [Fact]
    public void Long_texts_encode_to_distinct_ordered_values_of_limited_length()
    {
        var prefix = new string('a', 5_000);

        Assert.NotEqual(Encode(prefix + "b"), Encode(prefix + "c"));
        Assert.InRange(Encode(prefix).Length, 100, 150);
        Assert.True(Encode("aa").AsSpan().SequenceCompareTo(Encode(prefix)) < 0);
        Assert.True(Encode(prefix).AsSpan().SequenceCompareTo(Encode("ab")) < 0);
    }

    [Fact]
    public void A_value_without_an_order_is_rejected()
    {
        var failure = Assert.Throws<NotSupportedException>(() => Encode(new object()));

        Assert.Contains("System.Object", failure.Message);
    }

    private static void Sorts<T>(Gen<T> values) => Sorts(values, Comparer<T>.Default.Compare);

    private static void Sorts<T>(Gen<T> values, Comparison<T> compare) =>
        Gen.Select(values, values, Text)
            .Seeded()
            .Sample(
                (left, right, rest) =>
                {
                    var (first, second) = (Encode(left), Encode(right));
                    var order = Math.Sign(compare(left, right));
                    Assert.Equal(order, Math.Sign(first.AsSpan().SequenceCompareTo(second)));
                    if (order != 0)
                    {
                        // What follows a value in a key must not change the order.
                        byte[] longer = [.. first, .. Encoding.UTF8.GetBytes(rest)];
                        Assert.Equal(order, Math.Sign(longer.AsSpan().SequenceCompareTo(second)));
                    }
                }
            );

    private static decimal Power(int scale) => (decimal)Math.Pow(10, scale);

    private static byte[] Encode<T>(T value)
    {
        var buffer = new KeyBuffer();
        IndexValue.Write(buffer, value);
        var bytes = buffer.Written.ToArray();
        Assert.Equal(bytes, new UTF8Encoding(false, true).GetBytes(Encoding.UTF8.GetString(bytes)));
        return bytes;
    }
}
