using System.Net;
using Waverless.Cli.Nodes;

namespace Waverless.Cli;

public sealed class NodeFailuresTests
{
    [Fact]
    public async Task A_problem_from_a_gateway_keeps_its_text_despite_members_of_other_types()
    {
        using var response = new HttpResponseMessage(HttpStatusCode.Unauthorized)
        {
            Content = new StringContent(
                """{"detail":"Token expired","code":40101,"status":"401"}""",
                null,
                "application/problem+json"
            ),
        };

        var failure = await NodeFailures.ReadAsync(
            response,
            new Uri("http://localhost"),
            TestContext.Current.CancellationToken
        );

        Assert.Equal("Token expired", failure.Message);
    }
}
