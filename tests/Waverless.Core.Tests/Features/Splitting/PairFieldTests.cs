using System.Globalization;
using System.Text;
using Waverless.Runtime.Managed;
using Waverless.Serialization;

namespace Waverless.Splitting.Pairs;

public sealed class PairFieldTests
{
    [Fact]
    public void Each_string_survives_and_only_those_that_a_line_cannot_carry_are_marked()
    {
        var random = new Random(TestSeed.Value);
        string[] pieces =
        [
            "a",
            "null",
            "\"",
            "\\",
            "\\t",
            "\t",
            "\n",
            "\r",
            "\u0010",
            "\0",
            "ß",
            "😀",
            "\uD83D",
            " ",
        ];
        for (var round = 0; round < 3_000; round++)
        {
            var tail = round % 2 == 0 ? "" : new string('x', 30);
            var text = string.Concat(random.GetItems(pieces, random.Next(5))) + tail;
            var isPlain =
                !text.AsSpan().ContainsAny("\t\r\n")
                && !text.StartsWith('\u0010')
                && Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) == text;

            Assert.Equal(isPlain, Key(text) == text);
            Assert.False(Key(text).AsSpan().ContainsAny("\t\r\n"));
            Assert.False(Value(text).AsSpan().ContainsAny("\r\n"));
        }

        Assert.NotEqual(Key<string?>(null), Key("null"));
        Assert.NotEqual(Key<string?>(null), Key(""));
    }

    [Fact]
    public void Values_are_plain_text_in_every_culture()
    {
        var culture = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        culture.NumberFormat.NumberDecimalSeparator = ",";
        culture.NumberFormat.NegativeSign = "~";
        culture.DateTimeFormat.TimeSeparator = ".";
        CultureInfo.CurrentCulture = culture;
        var noon = new DateTime(2024, 5, 6, 12, 0, 0, DateTimeKind.Utc);

        Assert.Equal("-9223372036854775808", Value(long.MinValue));
        Assert.Equal("-1.50", Value(-1.50m));
        Assert.Equal("0.30000000000000004", Value(0.1 + 0.2));
        Assert.Equal("-Infinity", Value(float.NegativeInfinity));
        Assert.Equal("null", Value<int?>(null));
        Assert.Equal("true", Value(true));
        Assert.Equal("\t", Value('\t'));
        Assert.Equal("Monday", Value<DayOfWeek?>(DayOfWeek.Monday));
        Assert.Equal(Value<string?>(null), Value<DayOfWeek?>(null));
        Assert.Equal("2024-05-06T12:00:00Z", Value(noon));
        Assert.Equal(
            "2024-05-06T12:00:00.0000001+00:00",
            Value(new DateTimeOffset(noon.AddTicks(1)))
        );
        Assert.Equal("2024-05-06", Value(DateOnly.FromDateTime(noon)));
        Assert.Equal("12:00:00", Value(TimeOnly.FromDateTime(noon)));
        Assert.Equal("-1.00:00:00", Value(TimeSpan.FromDays(-1)));
        Assert.Equal("00000000-0000-0000-0000-000000000000", Value(Guid.Empty));
        Assert.Equal("""{"item1":"a\tb","item2":1.5}""", Value(("a\tb", 1.5)));
    }

    [Fact]
    public void Equal_keys_have_the_same_text()
    {
        var noon = new DateTimeOffset(2024, 5, 6, 12, 0, 0, TimeSpan.Zero);
        var east = noon.ToOffset(TimeSpan.FromHours(2));

        Assert.Equal("10", Key(10.00m));
        Assert.Equal("10", Key<decimal?>(10.0m));
        Assert.Equal("0", Key(-0.0m));
        Assert.Equal("0", Key(-0.0));
        Assert.Equal(Key(noon.DateTime), Key(noon.UtcDateTime));
        Assert.Equal(Key(noon), Key(east));
        Assert.Equal(Key((1m, (0.0, noon))), Key((1.00m, (-0.0, east))));
        Assert.Equal(Key(new Sale(1m, noon.DateTime)), Key(new Sale(1.0m, noon.UtcDateTime)));
        Assert.NotEqual(Key((1m, "a")), Key((1m, "b")));
    }

    [Fact]
    public void A_type_whose_equal_values_can_differ_in_JSON_is_no_key()
    {
        Assert.Throws<SignatureException>(() => Key<object>(1));
        Assert.Throws<SignatureException>(() => Key(new HashSet<int>()));
        Assert.Throws<SignatureException>(() => Key((1, new Dictionary<string, int>())));
    }

    private static string Key<T>(T key) =>
        RoundTrip(
            PairFields.OfKey(PairFields.IsPlain(typeof(T)) ? null : WebJson.TypeOf<T>()),
            key
        );

    private static string Value<T>(T value) =>
        RoundTrip(
            PairFields.OfValue(PairFields.IsPlain(typeof(T)) ? null : WebJson.TypeOf<T>()),
            value
        );

    private static string RoundTrip<T>(PairField<T> field, T value)
    {
        using var text = new PooledList<byte>();
        field.Write(value, text);
        Assert.Equal(value, field.Read(text.Span));
        return Encoding.UTF8.GetString(text.Span);
    }

    private sealed record Sale(decimal? Price, DateTime Time);
}
