using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Functions;
using Waverless.AspNetCore.Management;
using Waverless.AspNetCore.Problems;
using Waverless.AspNetCore.Users;
using Waverless.Hosting.Outputs;
using Waverless.Kv;
using Waverless.Outputs;
using Waverless.Workflows;

namespace Waverless.AspNetCore.Outputs;

/// <summary>Maps and authorizes the endpoints that stream the output of jobs and workflows.</summary>
internal sealed class OutputRoutes(FunctionRules rules)
{
    public void Map(IEndpointRouteBuilder routes, FailureDetails details)
    {
        Add("/_waverless/jobs/{id}/output", "job", FindJobAsync);
        Add("/_waverless/workflows/{app}/{function}/{id}/output", "workflow", FindWorkflowAsync);

        void Add(string pattern, string kind, Func<HttpContext, Task<WorkOutput?>> find) =>
            routes
                .MapMethods(pattern, [HttpMethods.Get], context => ServeAsync(context, find))
                .WithDisplayName($"Waverless: output of a {kind}")
                .WithMetadata(details, SignIn.ApiKeyMetadata, LiveCachePolicy.Instance);
    }

    private static async Task ServeAsync(
        HttpContext context,
        Func<HttpContext, Task<WorkOutput?>> find
    )
    {
        try
        {
            if (await find(context) is { } output)
            {
                await new OutputEvents(output).ExecuteAsync(context);
            }
        }
        catch (StorageException)
        {
            await OutputEvents.AskToReconnectAsync(context);
        }
    }

    private static WorkOutputs OutputsOf(HttpContext context) =>
        context.RequestServices.GetRequiredService<WorkOutputs>();

    private async Task<WorkOutput?> FindJobAsync(HttpContext context) =>
        await new JobStatusRoute(rules.Node, rules).FindAsync(context) is { } job
            ? OutputsOf(context).OfJob(job.Id, caller: null)
            : null;

    private async Task<WorkOutput?> FindWorkflowAsync(HttpContext context)
    {
        var values = context.Request.RouteValues;
        var (function, id) = ($"{values["app"]}/{values["function"]}", $"{values["id"]}");
        Workflow? found = null;
        try
        {
            found = await rules.Node.Workflows.FindAsync(function, id, context.RequestAborted);
        }
        catch (Exception failure) when (failure is ArgumentException or InvalidOperationException)
        {
            // The address is invalid, or the user has no tenant.
        }

        if (
            found is not null
            && await rules.IsOwnerAsync(found, new(context.User, context), context)
        )
        {
            return OutputsOf(context).OfOwned(found);
        }

        if (!await SignIn.TryRejectAsync(context))
        {
            await OutputEvents.RejectAsync(
                context,
                $"There is no workflow '{id}' of '{function}'."
            );
        }

        return null;
    }
}
