using Microsoft.CodeAnalysis;

namespace Waverless.Generators.Reading;

/// <summary>
/// Converts the authorization attributes of a method and its class to calls of the function's
/// builder.
/// </summary>
internal static class AccessReader
{
    private const string Namespace = "Microsoft.AspNetCore.Authorization.";
    private const string Data = Namespace + "IAuthorizeData";
    private const string Authorize = Namespace + "AuthorizeAttribute";
    private const string Anonymous = Namespace + "IAllowAnonymous";

    public static IEnumerable<string> Read(IMethodSymbol method, List<Finding> findings)
    {
        foreach (
            var attribute in method.GetAttributes().Concat(method.ContainingType.GetAttributes())
        )
        {
            if (attribute.AttributeClass is not { } type)
            {
                continue;
            }

            if (Implements(type, Anonymous))
            {
                yield return ".AllowAnonymous()";
            }
            else if (type.ToDisplayString() == Authorize)
            {
                yield return $".RequireAuthorization({Arguments(attribute)})";
            }
            else if (Implements(type, Data))
            {
                findings.Add(
                    Finding.At(
                        Rules.BadMethod,
                        Names.LocationOf(attribute, method),
                        method.Name,
                        $"the policy of [{type.Name}] is known only at run time; expected [Authorize]"
                    )
                );
            }
        }
    }

    private static string Arguments(AttributeData attribute)
    {
        var named = attribute.NamedArguments.ToDictionary(one => one.Key, one => one.Value.Value);
        named.TryGetValue("Policy", out var policy);
        named.TryGetValue("Roles", out var roles);
        named.TryGetValue("AuthenticationSchemes", out var schemes);
        policy ??= attribute.ConstructorArguments.FirstOrDefault().Value;
        return string.Join(", ", new[] { policy, roles, schemes }.Select(Code));
    }

    private static string Code(object? value) =>
        value is string text ? Names.Literal(text) : "null";

    private static bool Implements(INamedTypeSymbol type, string name) =>
        type.AllInterfaces.Any(one => one.ToDisplayString() == name);
}
