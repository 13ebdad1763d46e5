using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Runtime.Managed;

namespace Waverless.AspNetCore.Functions;

/// <summary>
/// Converts the authorization rules of a function to endpoint metadata. The host's authorization
/// middleware then enforces the rules.
/// </summary>
internal static class AccessRules
{
    /// <exception cref="InvalidOperationException">
    /// The host has not registered the authorization services, or a policy does not exist.
    /// </exception>
    public static IEnumerable<object> MetadataOf(
        IServiceProvider services,
        FunctionAddress function,
        FunctionAccess access
    )
    {
        var metadata = new List<object>();
        foreach (var rule in access.Rules)
        {
            Check(services, function, rule);
            metadata.Add(
                new AuthorizeAttribute
                {
                    Policy = rule.Policy,
                    Roles = rule.Roles,
                    AuthenticationSchemes = rule.Schemes,
                }
            );
        }

        if (access.AllowsAnonymous)
        {
            metadata.Add(new AllowAnonymousAttribute());
        }

        return metadata;
    }

    private static void Check(IServiceProvider services, FunctionAddress function, AccessRule rule)
    {
        if (services.GetService<IAuthorizationPolicyProvider>() is not { } policies)
        {
            throw new InvalidOperationException(
                $"The function '{function}' requires authorization, which the host has not set up; call "
                    + "'builder.Services.AddAuthorization()'."
            );
        }

        if (
            rule.Policy is { } policy
            && policies.GetPolicyAsync(policy) is { IsCompletedSuccessfully: true, Result: null }
        )
        {
            throw new InvalidOperationException(
                $"The function '{function}' requires the policy '{policy}', which does not exist; "
                    + "expected a policy registered with AddAuthorization()."
            );
        }
    }
}
