namespace Waverless.Scripts.Compiler;

/// <summary>Finds the methods that are a script's functions.</summary>
internal static class Functions
{
    public const string Example =
        "Write each function as a public method of a public class, such as "
        + "'public static class Rules { public static int Twice(int input) => input * 2; }'.";

    /// <summary>Returns the functions under the names of their methods.</summary>
    public static List<CompiledFunction> Find(
        IAssemblySymbol assembly,
        Func<IMethodSymbol, int> tokenOf,
        Report report
    )
    {
        var candidates = assembly
            .AllTypes()
            .Where(CanHaveFunctions)
            .SelectMany(CandidatesOf)
            .ToList();
        var functions = new List<CompiledFunction>();
        foreach (var method in candidates.Where(method => FindProblem(method) is null))
        {
            IgnoredAttributes.CheckJson(method, report);
            var place = report.At(method.Locations[0], "");
            functions.Add(new(method.Name, tokenOf(method), place.File, place.Line, place.Column));
        }

        // Other public methods are usually called by the functions.
        Action<Location, string> add = functions is [] ? report.Error : report.Warn;
        foreach (var method in candidates)
        {
            if (FindProblem(method) is { } problem)
            {
                add(
                    method.Locations[0],
                    $"'{method.ContainingType.Name}.{method.Name}' is not a function: {problem}"
                );
            }
        }

        if (candidates is [])
        {
            report.Error(
                Location.None,
                $"The script has no function. {Example} "
                    + "A class with public properties or fields counts as data. "
                    + "Overrides, extension methods and implementations of interfaces are not functions."
            );
        }

        return functions;
    }

    private static bool CanHaveFunctions(INamedTypeSymbol type) =>
        type
            is {
                TypeKind: TypeKind.Class,
                DeclaredAccessibility: Accessibility.Public,
                IsGenericType: false
            }
        && !Sources.IsGenerated(type.Locations[0].SourceTree)
        && (type.ContainingType is null || CanHaveFunctions(type.ContainingType));

    private static IEnumerable<IMethodSymbol> CandidatesOf(INamedTypeSymbol type)
    {
        var members = type.GetMembers().Where(IsPublic).ToList();
        var isData =
            type.IsRecord
            || members.Exists(one => !one.IsStatic && one is IPropertySymbol or IFieldSymbol);
        var contracts = type
            .AllInterfaces.SelectMany(one => one.GetMembers())
            .Select(type.FindImplementationForInterfaceMember)
            .ToList();

        // In a compiled library, the members of extension blocks look like ordinary static methods.
        var extensions = type.GetTypeMembers()
            .Where(one => one.IsExtension)
            .SelectMany(one => one.GetMembers().OfType<IMethodSymbol>())
            .Select(one => one.AssociatedExtensionImplementation)
            .ToList();
        return members
            .OfType<IMethodSymbol>()
            .Where(method =>
                method
                    is {
                        MethodKind: MethodKind.Ordinary,
                        IsImplicitlyDeclared: false,
                        IsExtensionMethod: false,
                        IsOverride: false,
                        IsAbstract: false
                    }
                && !contracts.Contains(method)
                && !extensions.Contains(method)
                && !method.ReturnType.Is("System.Text.RegularExpressions.Regex")
                && (!isData || method.Parameters.Any(IsContext))
            );
    }

    private static string? FindProblem(IMethodSymbol method) =>
        method switch
        {
            { IsGenericMethod: true } => "it has type parameters.",
            { ReturnsVoid: true } when IsAsync(method) => "it is 'async void'. Return a Task.",
            _ when method.Parameters.Count(IsInput) > 1 =>
                "it has more than one input. Combine the inputs in a record.",
            _ when method.IsVararg
                    || !IsValue(method.RefKind, method.ReturnType)
                    || method.Parameters.Any(one => !IsValue(one.RefKind, one.Type)) =>
                "references, pointers, spans and delegates cannot be passed as JSON.",
            { IsStatic: false } when !CanCreate(method.ContainingType) =>
                "its class needs a public constructor that takes nothing or a ScriptContext.",
            _ => null,
        };

    private static bool IsAsync(IMethodSymbol method) =>
        method.IsAsync
        || method
            .GetAttributes()
            .Any(one => one.AttributeClass?.Name == "AsyncStateMachineAttribute");

    private static bool CanCreate(INamedTypeSymbol type) =>
        !type.IsAbstract
        && type.InstanceConstructors.Any(one =>
            IsPublic(one) && one.Parameters.Length <= 1 && one.Parameters.All(IsContext)
        );

    private static bool IsValue(RefKind kind, ITypeSymbol type) =>
        kind == RefKind.None
        && !type.IsRefLikeType
        && type.TypeKind is not (TypeKind.Pointer or TypeKind.FunctionPointer or TypeKind.Delegate);

    private static bool IsPublic(ISymbol symbol) =>
        symbol.DeclaredAccessibility == Accessibility.Public;

    private static bool IsContext(IParameterSymbol parameter) =>
        parameter.Type.Is("Waverless.Scripts.ScriptContext");

    private static bool IsInput(IParameterSymbol parameter) =>
        !IsContext(parameter) && !parameter.Type.Is("System.Threading.CancellationToken");
}
