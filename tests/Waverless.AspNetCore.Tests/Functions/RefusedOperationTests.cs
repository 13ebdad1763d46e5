using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.AspNetCore.Hosts;
using Waverless.AspNetCore.Outbound;
using Waverless.Entities;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Functions;

/// <summary>Tests the response and the log of a function whose operation the node refuses.</summary>
public sealed class RefusedOperationTests
{
    [Fact]
    public async Task A_denied_key_is_logged_although_the_response_hides_the_reason()
    {
        using var log = new CollectedLog();
        await using var node = await WebNode.StartAsync(
            w =>
                w.AddFunction(
                    "shop/read",
                    async (FunctionContext context) =>
                        await context.GetTextAsync(await context.ReadTextAsync()),
                    f => f.Post().Reads("price_{}")
                ),
            http => http.DetailedErrors = false,
            build: host => host.Logging.AddProvider(log)
        );

        using var response = await node.Client.PostAsync("/shop/read", new StringContent("wage"));

        await response.ProblemAsync(500, "permission_denied");
        var line = Assert.Single(
            log.Lines,
            one => one.StartsWith("Function shop/read failed", StringComparison.Ordinal)
        );
        Assert.Contains("may not get the key 'wage'", line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("?")]
    [InlineData("zz")]
    [InlineData("bWVt")] // The beginning of a cursor.
    [InlineData("b3RoZXJfMQ")] // The cursor of another entity type.
    public async Task An_invalid_cursor_gives_status_400(string cursor)
    {
        await using var node = await WebNode.StartAsync(
            w =>
                w.AddFunction(
                    "shop/page",
                    async (FunctionContext context) =>
                    {
                        var after = await context.ReadTextAsync();
                        return (await context.Query<PagedMemo>().PageAfterAsync(after, 5)).Next;
                    },
                    f => f.Post().Reads("memo_{}")
                ),
            http => http.DetailedErrors = false
        );

        using var response = await node.Client.PostAsync("/shop/page", new StringContent(cursor));

        var problem = await response.ProblemAsync(400, "bad_payload");
        Assert.Equal(
            "'shop/page': The cursor does not belong to this query of PagedMemo. Start at the first page.",
            problem.Detail()
        );
    }
}

[Entity("memo_{Id}")]
internal sealed partial record PagedMemo(int Id);
