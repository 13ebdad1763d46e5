using Waverless.Apps;
using Waverless.Outputs;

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
}
