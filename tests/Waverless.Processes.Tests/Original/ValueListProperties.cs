using CsCheck;
using Google.Protobuf;

namespace Waverless.Processes.Original;

public sealed class ValueListProperties
{
    private static readonly Gen<byte[]> _value = Gen.OneOf(
        Gen.Byte.Array[0, 20],
        Gen.Byte.Array[0, 20].Select(rest => (byte[])[.. "\0values\0"u8, .. rest])
    );

    [Fact]
    public void Splitting_joined_values_returns_the_same_values() =>
        _value
            .Array[0, 5]
            .Seeded()
            .Sample(values =>
            {
                var list = values.Select(ByteString.CopyFrom).ToList();
                Assert.Equal(list, ValueList.Split(ValueList.Join(list)));
            });

    [Fact]
    public void A_single_value_is_stored_unchanged_and_any_bytes_can_be_split()
    {
        var plain = ByteString.CopyFromUtf8("plain");
        Assert.Equal(plain, ValueList.Join([plain]));
        _value
            .Seeded()
            .Sample(value => Assert.NotNull(ValueList.Split(ByteString.CopyFrom(value))));
    }
}
