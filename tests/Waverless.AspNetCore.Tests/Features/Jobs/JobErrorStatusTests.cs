using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Functions;
using Waverless.Jobs;

namespace Waverless.AspNetCore.Functions;

/// <summary>Jobs whose function responds with an HTTP error.</summary>
public sealed class JobErrorStatusTests
{
    [Fact]
    public async Task A_job_whose_response_is_an_error_has_failed()
    {
        await using var node = await WebNode.StartAsync(w =>
            w.AddFunction(
                    "app/find",
                    () => FunctionResponse.Problem(404, "no tea"),
                    f => f.OnMessage()
                )
                .AddFunction("app/next", () => { }, f => f.OnMessage())
        );
        var jobs = node.Services.GetRequiredService<IJobs>();

        var id = await jobs.EnqueueTextAsync("app/find", "", new JobOptions { Then = "next" });
        var job = (await jobs.WaitAsync(id))!;

        Assert.Equal((JobState.Failed, 1), (job.State, job.Attempts));
        Assert.Equal("The function responded with status 404.", job.Error);
        Assert.Contains("no tea", job.Result?.Text, StringComparison.Ordinal);
        Assert.Null(job.ContinuedBy);
    }
}
