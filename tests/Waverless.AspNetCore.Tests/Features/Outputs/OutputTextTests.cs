using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Outputs;
using Waverless.Serialization;

namespace Waverless.AspNetCore.Functions;

public sealed class OutputTextTests
{
    [Theory]
    [InlineData(
        """{ "ä": 1.0, "pin": {"a": [1]}, "b": 2 }""",
        """{ "ä": 1.0, "pin": "***", "b": 2 }"""
    )]
    [InlineData("""{"4711" : [47110, "a\u0034711"]}""", """{"***" : ["***", "a***"]}""")]
    [InlineData("""["pin", null]""", """["pin", null]""")]
    [InlineData("[1] pin 4711", "[1] pin ***")]
    [InlineData("""{"key":"k"}""", "\"***\"", """{"key":"k"}""")]
    public void Masking_replaces_only_the_sensitive_parts(
        string text,
        string masked,
        string secret = "4711"
    ) =>
        Assert.Equal(
            masked,
            OutputText
                .Of(text)
                .Mask(
                    SensitiveFields.Of(["pin"]),
                    one => one.Replace(secret, "***", StringComparison.Ordinal)
                )
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Json_with_half_of_a_surrogate_pair_is_refused_and_other_text_is_unchanged(
        bool isRelaxed
    )
    {
        var options = new JsonSerializerOptions(JsonSerializerOptions.Web)
        {
            Encoder = isRelaxed ? JavaScriptEncoder.UnsafeRelaxedJsonEscaping : null,
        };
        const string Whole = "<\ufffd \ud83d\udce6 \\uFFFD\r\n";

        foreach (
            var half in (string[])["a\ud83d", "\udce6b", "\udce6\ud83d", $"{Whole}\ud83d{Whole}"]
        )
        {
            AssertRefused(half);
            AssertRefused(new Delta(half));
            AssertRefused((1, half));
            AssertRefused(half.ToCharArray());
            AssertRefused(new Dictionary<string, int> { [half] = 1 });
            AssertRefused<object>(new List<object> { new Delta(half) });
            AssertRefused(new JsonObject { ["text"] = half });
        }

        Assert.Equal(
            Whole,
            JsonSerializer.Deserialize<Delta>(Write(new Delta(Whole)), options)!.Text
        );

        void AssertRefused<T>(T item) =>
            Assert.Throws<ArgumentException>("value", () => Write(item));

        string Write<T>(T item) =>
            OutputText
                .Of(item, (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T)), LossPolicy.RefuseStale)
                .Text;
    }

    private sealed record Delta(string Text);
}
