using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using CsCheck;

namespace Waverless.Invocations.Idempotency;

public sealed class PayloadFingerprintTests
{
    [Theory]
    [InlineData("""{"a":1,"b":[1,2]}""", """{ "b" : [1, 2], "a" : 1 }""", true)]
    [InlineData("""[{"a":"é"}]""", """[{"a":"\u00e9"}]""", true)]
    [InlineData("""{"a":{"c":1,"b":2}}""", """{"a":{"b":2,"c":1}}""", true)]
    [InlineData("""{"a":[1,2]}""", """{"a":[2,1]}""", false)]
    [InlineData("""{"a":1}""", """{"a":2}""", false)]
    [InlineData("""{"a":1,"a":2}""", """{"a":2,"a":1}""", false)]
    [InlineData("""{"a":"1"}""", """{"a":1}""", false)]
    [InlineData("a b", "a  b", false)]
    [InlineData("{a b", "{a  b", false)]
    [InlineData("""["\ud800"]""", """[ "\ud800"]""", false)]
    public void Json_payloads_are_compared_after_normalization(
        string one,
        string other,
        bool isSame
    )
    {
        Assert.Equal(isSame, Of(one).Matches(Of(other).Normalized));
        Assert.Equal(isSame, Of(other).Matches(Of(one).Normalized));
    }

    [Fact]
    public void A_record_of_an_earlier_version_matches_the_same_bytes() =>
        Gen.OneOf(Gen.String, Gen.Const("""{ "b": 1, "a": 2 }"""))
            .Seeded()
            .Sample(text => Of(text).Matches(SHA256.HashData(Encoding.UTF8.GetBytes(text))));

    [Fact]
    public void Json_over_the_size_limit_is_compared_byte_by_byte()
    {
        var most = new string('x', PayloadFingerprint.JsonBytesMax - 5);

        Assert.True(Of($"[ \"{most}\"]").Matches(Of($"[\"{most}\"]").Normalized));
        Assert.False(Of($"[ \"{most}x\"]").Matches(Of($"[\"{most}x\"]").Normalized));
    }

    private static PayloadFingerprint Of(string text) =>
        PayloadFingerprint.Of(new ReadOnlySequence<byte>(Encoding.UTF8.GetBytes(text)));
}
