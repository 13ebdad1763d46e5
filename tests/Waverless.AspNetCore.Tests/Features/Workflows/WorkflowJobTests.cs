using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.AspNetCore.Functions;

public sealed class WorkflowJobTests
{
    [Theory]
    [InlineData("app/flow", null, null)]
    [InlineData("app/work", "flow", null)]
    [InlineData("app/work", null, "app/flow")]
    public async Task A_workflow_is_refused_as_a_job_or_continuation(
        string function,
        string? then,
        string? onFailure
    )
    {
        await using var node = await StartAsync();
        var jobs = node.Services.GetRequiredService<IJobs>();
        var options = new JobOptions { Then = then, OnFailure = onFailure };
        var batch = new KvBatch().EnqueueJob(jobs.NewId("app/work"), function, "1"u8, options);

        var thrown = await Assert.ThrowsAsync<ArgumentException>(async () =>
            await jobs.EnqueueTextAsync(function, "1", options)
        );
        var result = await node
            .Services.GetRequiredKeyedService<IKvStore>("app")
            .CommitAsync(batch);

        Assert.StartsWith("'app/flow' is a workflow", thrown.Message, StringComparison.Ordinal);
        Assert.Equal(thrown.Message, result.Reason);
    }

    [Fact]
    public async Task A_request_for_a_job_of_a_workflow_is_refused()
    {
        await using var node = await StartAsync();
        using var request = new HttpRequestMessage(HttpMethod.Post, "/app/flow")
        {
            Content = new StringContent("1", null, "application/json"),
            Headers = { { "Prefer", "respond-async" } },
        };

        using var response = await node.Client.SendAsync(request);

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Contains("is a workflow", await response.Content.ReadAsStringAsync());
    }

    private static Task<WebNode> StartAsync() =>
        WebNode.StartAsync(w =>
            w.AddFunction("app/work", () => 1, f => f.OnMessage())
                .AddWorkflow(
                    "app/flow",
                    (WorkflowContext _, int input) => Task.FromResult(input),
                    f => f.Http(HttpVerb.Post)
                )
        );
}
