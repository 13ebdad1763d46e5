using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Problems;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>
/// Adds problem details to the empty 401 and 403 responses that the host's authorization returns for function
/// calls.
/// </summary>
internal sealed class AccessResponse : IAuthorizationMiddlewareResultHandler
{
    private readonly AuthorizationMiddlewareResultHandler _host = new();

    /// <summary>
    /// Registers this class, unless the host has its own
    /// <see cref="IAuthorizationMiddlewareResultHandler"/>.
    /// </summary>
    public static void Register(IServiceCollection services)
    {
        var known = services.LastOrDefault(service =>
            service.ServiceType == typeof(IAuthorizationMiddlewareResultHandler)
        );
        if (
            known is null
            || known.ImplementationType == typeof(AuthorizationMiddlewareResultHandler)
        )
        {
            services.AddSingleton<IAuthorizationMiddlewareResultHandler, AccessResponse>();
        }
    }

    public async Task HandleAsync(
        RequestDelegate next,
        HttpContext context,
        AuthorizationPolicy policy,
        PolicyAuthorizationResult authorizeResult
    )
    {
        await _host.HandleAsync(next, context, policy, authorizeResult);
        var response = context.Response;
        if (
            authorizeResult.Succeeded
            || response
                is { HasStarted: true }
                    or { ContentLength: > 0 }
                    or { ContentType: not null }
            || context.GetEndpoint()?.Metadata.GetMetadata<FailureDetails>() is null
        )
        {
            return;
        }

        if (response.StatusCode == StatusCodes.Status401Unauthorized)
        {
            const string Detail = "The request contains no valid user credentials.";
            await ProblemWriter.WriteAsync(context, StatusTable.SignInRequired, Detail);
        }
        else if (response.StatusCode == StatusCodes.Status403Forbidden)
        {
            const string Detail = "The user is not authorized to call the function.";
            await ProblemWriter.WriteAsync(context, StatusTable.AccessDenied, Detail);
        }
    }
}
