using Microsoft.CodeAnalysis;

namespace Waverless.Generators.Reading;

/// <summary>
/// Selects the constructor of a class and reads its arguments, which must be services.
/// </summary>
internal static class ConstructorReader
{
    /// <summary>Returns the constructor call. Null if no constructor can be used.</summary>
    public static ClassConstructor? Read(INamedTypeSymbol type, List<Finding> findings)
    {
        var visible = type
            .InstanceConstructors.Where(constructor =>
                constructor.DeclaredAccessibility
                    is Accessibility.Public
                        or Accessibility.Internal
                        or Accessibility.ProtectedOrInternal
            )
            .Where(constructor => !IsCopy(constructor, type))
            .ToList();
        var marked = visible
            .Where(one => one.Find(Names.ActivatorConstructor) is not null)
            .ToList();
        var chosen = marked.Count > 0 ? marked : visible;
        if (chosen.Count != 1)
        {
            var reason =
                chosen.Count == 0
                    ? "it has no public or internal constructor"
                    : "it has several constructors; expected only one, or one marked with "
                        + "[ActivatorUtilitiesConstructor]";
            Report(findings, type, type.Locations.FirstOrDefault(), reason);
            return null;
        }

        return Read(type, chosen[0], findings);
    }

    private static ClassConstructor? Read(
        INamedTypeSymbol type,
        IMethodSymbol constructor,
        List<Finding> findings
    )
    {
        var arguments = new List<string>();
        var needs = new List<string>();
        foreach (var parameter in constructor.Parameters)
        {
            var name = Names.Of(parameter.Type);
            if (
                name is Names.Context or Names.Token
                || ParameterShape.Validate(Parameter.Of(parameter)) is not null
            )
            {
                var reason =
                    $"its parameter '{parameter.Name}' is not a service; declare it as a parameter "
                    + "of the methods instead";
                Report(findings, type, parameter.Locations.FirstOrDefault(), reason);
                continue;
            }

            var service = ServiceArgument.Read(Parameter.Of(parameter), "services");
            arguments.Add(service.Value);
            if (service.Requirement is { } need)
            {
                needs.Add(need);
            }
        }

        return arguments.Count == constructor.Parameters.Length
            ? new ClassConstructor(arguments, needs)
            : null;
    }

    private static bool IsCopy(IMethodSymbol constructor, INamedTypeSymbol type) =>
        type.IsRecord
        && constructor.Parameters.Length == 1
        && SymbolEqualityComparer.Default.Equals(constructor.Parameters[0].Type, type);

    private static void Report(
        List<Finding> findings,
        INamedTypeSymbol type,
        Location? place,
        string reason
    ) => findings.Add(Finding.At(Rules.BadConstructor, place, type.Name, reason));
}

/// <summary>The constructor call that creates an instance for an invocation.</summary>
/// <param name="Arguments">
/// Expressions for the arguments. <c>services</c> is the scope's service provider.
/// </param>
/// <param name="RequiredServices">Services that must be registered.</param>
internal sealed record ClassConstructor(
    IReadOnlyList<string> Arguments,
    IReadOnlyList<string> RequiredServices
);
