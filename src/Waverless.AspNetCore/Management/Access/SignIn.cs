using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Waverless.AspNetCore.Management;

/// <summary>Applies the host's authorization policies to routes that also accept API keys.</summary>
/// <remarks>
/// These routes bypass the authorization middleware, which would reject requests with a key but no
/// user. This class applies the policies to requests without a key.
/// </remarks>
internal sealed class SignIn
{
    private readonly (ManagementRole Role, string Policy)[] _policies;

    /// <summary>Creates an instance that applies the given authorization policies.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="policies">
    /// The authorization policies, each with the role that it grants.
    /// </param>
    /// <exception cref="InvalidOperationException">The host has no such policy.</exception>
    public SignIn(IServiceProvider services, IEnumerable<(ManagementRole, string)> policies)
    {
        _policies = [.. policies.OrderByDescending(item => item.Item1)];
        foreach (var (_, policy) in _policies)
        {
            Check(services, policy);
        }
    }

    /// <summary>
    /// Endpoint metadata for routes that accept API keys. It makes the authorization middleware skip
    /// those routes.
    /// </summary>
    public static IAllowAnonymous ApiKeyMetadata { get; } = new ApiKeyMarker();

    /// <summary>Creates an instance that applies the policies of the management API.</summary>
    public static SignIn ForManagement(IServiceProvider services, WaverlessHttpOptions options) =>
        new(services, options.ManagementPolicies.Select(item => (item.Key, item.Value)));

    /// <summary>
    /// Creates an instance that applies the metrics policy and the policies of the management API.
    /// </summary>
    public static SignIn ForMetrics(IServiceProvider services, WaverlessHttpOptions options)
    {
        var policies = options.ManagementPolicies.Select(item => (item.Key, item.Value));
        return new SignIn(
            services,
            options.MetricsPolicy is { } metrics
                ? policies.Append((ManagementRole.View, metrics))
                : policies
        );
    }

    /// <summary>
    /// Returns the signed-in user as a caller, with the role that the host's authorization policies
    /// grant. Null if the policies grant the user no role.
    /// </summary>
    public async ValueTask<Caller?> FindAsync(HttpContext context)
    {
        foreach (var (role, name) in _policies)
        {
            var provider =
                context.RequestServices.GetRequiredService<IAuthorizationPolicyProvider>();
            var policy = await provider.GetPolicyAsync(name) ?? throw Unknown(name);
            if ((await EvaluateAsync(context, policy)).Succeeded)
            {
                return new Caller(context.User.Identity?.Name ?? name, role);
            }
        }

        return null;
    }

    /// <summary>
    /// Applies the policies that the host sets for the route with <c>RequireAuthorization</c> or as
    /// its fallback policy.
    /// </summary>
    /// <returns>True if the request was rejected and the response has been written.</returns>
    public static async ValueTask<bool> TryRejectAsync(HttpContext context)
    {
        if (await PolicyOfAsync(context, context.GetEndpoint()?.Metadata) is not { } policy)
        {
            return false;
        }

        var result = await EvaluateAsync(context, policy);
        if (result.Succeeded)
        {
            return false;
        }

        var handler =
            context.RequestServices.GetRequiredService<IAuthorizationMiddlewareResultHandler>();
        await handler.HandleAsync(_ => Task.CompletedTask, context, policy, result);
        return true;
    }

    /// <summary>Returns the policy of an endpoint. Null if the endpoint accepts all callers.</summary>
    public static async ValueTask<AuthorizationPolicy?> PolicyOfAsync(
        HttpContext context,
        EndpointMetadataCollection? metadata
    )
    {
        var provider = context.RequestServices.GetService<IAuthorizationPolicyProvider>();
        if (
            provider is null
            || metadata is null
            || metadata.GetOrderedMetadata<IAllowAnonymous>().Any(item => item is not ApiKeyMarker)
        )
        {
            return null;
        }

        var policy = await AuthorizationPolicy.CombineAsync(
            provider,
            metadata.GetOrderedMetadata<IAuthorizeData>(),
            metadata.GetOrderedMetadata<AuthorizationPolicy>()
        );
        var requirements = metadata
            .GetOrderedMetadata<IAuthorizationRequirementData>()
            .SelectMany(item => item.GetRequirements())
            .ToArray();
        if (requirements.Length == 0)
        {
            return policy;
        }

        var added = new AuthorizationPolicyBuilder().AddRequirements(requirements).Build();
        return policy is null ? added : AuthorizationPolicy.Combine(policy, added);
    }

    private static async ValueTask<PolicyAuthorizationResult> EvaluateAsync(
        HttpContext context,
        AuthorizationPolicy policy
    )
    {
        var evaluator = context.RequestServices.GetRequiredService<IPolicyEvaluator>();
        var user = await evaluator.AuthenticateAsync(policy, context);
        return await evaluator.AuthorizeAsync(policy, user, context, context);
    }

    private static void Check(IServiceProvider services, string policy)
    {
        var provider =
            services.GetService<IAuthorizationPolicyProvider>()
            ?? throw new InvalidOperationException(
                $"MapWaverless() names the policy '{policy}', but authorization is not registered; "
                    + "expected 'builder.Services.AddAuthorization(...)'."
            );
        var found = provider.GetPolicyAsync(policy);
        if (found is { IsCompletedSuccessfully: true, Result: null })
        {
            throw Unknown(policy);
        }
    }

    private static InvalidOperationException Unknown(string policy) =>
        new(
            $"MapWaverless() names the policy '{policy}', which does not exist. Add it "
                + "with 'AddAuthorization(options => options.AddPolicy(...))'."
        );

    private sealed class ApiKeyMarker : IAllowAnonymous;
}
