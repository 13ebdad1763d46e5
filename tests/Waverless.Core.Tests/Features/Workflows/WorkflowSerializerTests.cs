using System.Text;
using Waverless.Invocations;
using Waverless.Serialization;

namespace Waverless.Workflows;

public sealed class WorkflowSerializerTests
{
    [Theory]
    [InlineData("\"abc\"", "text/plain; charset=utf-8", "\"abc\"")]
    [InlineData("null", "text/plain", "null")]
    [InlineData("\"abc\"", "application/json", "abc")]
    [InlineData("null", "application/json", null)]
    [InlineData("\"abc\"", null, "abc")]
    public void A_run_of_the_first_release_reads_text_responses_as_it_did(
        string body,
        string? contentType,
        string? expected
    )
    {
        var result = InvocationResult.Completed(Encoding.UTF8.GetBytes(body), contentType);

        Assert.Equal(
            expected,
            new WorkflowSerializer(IsPlain: true).ReadResponse(result, WebJson.TypeOf<string>())
        );
    }
}
