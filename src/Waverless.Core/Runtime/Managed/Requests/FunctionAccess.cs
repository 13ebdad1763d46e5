using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Waverless.Runtime.Managed;

/// <summary>Requirement for the callers of a function, as in <c>[Authorize]</c>.</summary>
/// <param name="Policy">Name of the policy. Null for the host's default policy.</param>
/// <param name="Roles">Comma-separated roles. The user needs at least one.</param>
/// <param name="Schemes">Authentication schemes, separated by commas.</param>
internal sealed record AccessRule(string? Policy, string? Roles, string? Schemes);

/// <summary>Authorization that HTTP requests to a function need.</summary>
/// <param name="Rules">Requirements that callers must satisfy.</param>
/// <param name="AllowsAnonymous">Whether the host's requirements are skipped.</param>
internal sealed record FunctionAccess(ImmutableArray<AccessRule> Rules, bool AllowsAnonymous)
{
    private const string Namespace = "Microsoft.AspNetCore.Authorization.";
    private const string Authorize = Namespace + "IAuthorizeData";
    private const string Anonymous = Namespace + "IAllowAnonymous";

    public static FunctionAccess Default { get; } = new([], false);

    public bool IsDefault => Rules.IsEmpty && !AllowsAnonymous;

    /// <summary>
    /// Adds the authorization attributes of a method and its class. The attributes are recognized
    /// by name, because functions also run in hosts without ASP.NET Core.
    /// </summary>
    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    public FunctionAccess With(MethodInfo method)
    {
        var attributes = method
            .GetCustomAttributes()
            .Concat(method.DeclaringType?.GetCustomAttributes() ?? [])
            .ToList();
        var rules =
            from attribute in attributes
            let data = attribute.GetType().GetInterface(Authorize)
            where data is not null
            select new AccessRule(
                Read(data, attribute, "Policy"),
                Read(data, attribute, "Roles"),
                Read(data, attribute, "AuthenticationSchemes")
            );
        return new FunctionAccess(
            [.. Rules, .. rules],
            AllowsAnonymous
                || attributes.Exists(attribute =>
                    attribute.GetType().GetInterface(Anonymous) is not null
                )
        );
    }

    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    private static string? Read(Type data, Attribute attribute, string name) =>
        data.GetProperty(name)?.GetValue(attribute) as string;
}
