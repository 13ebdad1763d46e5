using System.Text;
using CsCheck;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Entities;

/// <summary>Parts of keys match <c>{}</c>, and different values have different parts.</summary>
public sealed class KeyPartTests
{
    private static readonly KeyPattern Pattern = KeyPattern.Parse("a_{}_b");

    [Theory]
    [InlineData("room-2", "room-2")]
    [InlineData("Ann Lee", "--Ann-20Lee")]
    [InlineData("", "--")]
    [InlineData("--a", "---2D-2Da")]
    [InlineData("a_b/ü", "--a-5Fb-2F-C3-BC")]
    public void Special_characters_are_escaped(string text, string expected) =>
        Assert.Equal(expected, Encode(text));

    [Fact]
    public void Numbers_ids_and_dates_stay_readable()
    {
        Assert.Equal("-7", Encode(-7));
        Assert.Equal("7", Encode((byte)7));
        Assert.Equal("2026-12-31", Encode(new DateOnly(2026, 12, 31)));
        Assert.Equal("00000000-0000-0000-0000-000000000000", Encode(Guid.Empty));
    }

    [Fact]
    public void Different_texts_have_different_parts_of_limited_length()
    {
        var text = Gen.OneOf(
                Gen.OneOf("a", "-", "--", "_", "/", "2", "D", "\u0000", "\U0001F600"),
                Gen.Char['a', 'z'].Array[0, 90].Select(all => new string(all))
            )
            .Array[0, 5]
            .Select(string.Concat);
        Gen.Select(text, text)
            .Seeded()
            .Sample(
                (left, right) =>
                {
                    var part = Encode(left);
                    Assert.Equal(left == right, part == Encode(right));
                    Assert.Equal(left, KeyPart.Read(Encoding.UTF8.GetBytes(part)) ?? left);
                    Assert.InRange(part.Length, 1, KeyPart.BytesMax);
                    Assert.True(Pattern.Matches(Encoding.UTF8.GetBytes($"a_{part}_b")));
                }
            );
    }

    private static string Encode<T>(T value)
    {
        var buffer = new KeyBuffer();
        KeyPart.Write(buffer, value);
        return Encoding.UTF8.GetString(buffer.Written);
    }
}
