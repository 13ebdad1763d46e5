using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.AspNetCore.Endpoints;
using Waverless.AspNetCore.Management;
using Waverless.AspNetCore.Problems;
using Waverless.Hosting.Api;
using Waverless.Hosting.Views;
using Waverless.Jobs;

namespace Waverless.AspNetCore.Functions;

/// <summary>
/// HTTP route for reading and cancelling jobs. Job ids cannot be guessed. If a signed-in user's
/// request created a job, other users cannot see that job.
/// </summary>
/// <remarks>
/// The route applies the host's policies itself, because the scheme with which the owner has signed in is
/// known only after the job was read.
/// </remarks>
internal sealed class JobStatusRoute(
    NodeAccess node,
    CallerIdentity callers,
    IReadOnlyList<OwnRoute> own
)
{
    private const string Path = "/_waverless/jobs/";
    private static readonly string[] Get = [HttpMethods.Get];
    private static readonly string[] Delete = [HttpMethods.Delete];

    /// <summary>Returns the path at which the caller of a request can read a job.</summary>
    public static string LocationOf(HttpContext context, JobId id) =>
        $"{context.Request.PathBase}{Path}{id}";

    public void Map(IEndpointRouteBuilder routes, FailureDetails details)
    {
        routes
            .MapMethods(Path + "{id}", Get, StoreFailures.HandleErrors(ReadAsync))
            .WithDisplayName("Waverless: status of a job")
            .WithMetadata(details, SignIn.ApiKeyMetadata);
        routes
            .MapMethods(Path + "{id}", Delete, StoreFailures.HandleErrors(CancelAsync))
            .WithDisplayName("Waverless: cancel a job")
            .WithMetadata(details, SignIn.ApiKeyMetadata);
    }

    private async Task ReadAsync(HttpContext context)
    {
        if (await FindAsync(context) is { } job)
        {
            await WriteAsync(context, job);
        }
    }

    private async Task CancelAsync(HttpContext context)
    {
        if (await FindAsync(context) is { } job)
        {
            await node.Jobs.CancelAsync(job.Id, context.RequestAborted);
            await WriteAsync(
                context,
                await node.Jobs.FindAsync(job.Id, context.RequestAborted) ?? job
            );
        }
    }

    /// <summary>
    /// Returns the job whose id is in the request path. If the job does not exist or belongs to
    /// another user, writes an error response and returns null.
    /// </summary>
    private async ValueTask<Job?> FindAsync(HttpContext context)
    {
        var id = (string)context.Request.RouteValues["id"]!;
        var job = await node.Jobs.FindAsync(id, context.RequestAborted);
        var byDefault = context.User;
        if (
            job?.User is { } user
            && await SignInAsForFunctionAsync(context, job)
            && callers.Owns(context, user)
        )
        {
            return job;
        }

        context.User = byDefault;
        if (await SignIn.TryRejectAsync(context))
        {
            return null;
        }

        if (job is not null && (job.User is null || callers.Owns(context, job.User)))
        {
            return job;
        }

        await ViewResponses.RejectAsync(context, JobResponses.Missing(id));
        return null;
    }

    /// <summary>
    /// Signs the caller in with the schemes of the job's function. Returns whether the caller satisfies the
    /// policy of that function, and false if it has none.
    /// </summary>
    private ValueTask<bool> SignInAsForFunctionAsync(HttpContext context, Job job) =>
        own.FirstOrDefault(route => route.Function == job.Function) is { } route
            ? SignIn.SatisfiesAsync(context, new EndpointMetadataCollection(route.Metadata))
            : ValueTask.FromResult(false);

    private static async Task WriteAsync(HttpContext context, Job job)
    {
        var isShown = await FailureDetails.AreShownToAsync(context);
        var shown = job with { Error = isShown ? job.Error : null, StackTrace = null };
        await ViewResponses.WriteAsync(
            context,
            ApiJson.ResponseOf(JobDescriptions.DetailOf(shown))
        );
    }
}
